package pipeline

import (
	"cmp"
	"fmt"
	"iter"
	"slices"

	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/store"
)

// outbox queues the rebalances to be exported, in arrival order. Each entry has a row in the store, so that no export
// is lost in a crash.
type outbox struct {
	notifier *notifier // provides the rebalances and the store
	due      []*due
	swept    int // len(due) after the last sweep
}

// due is an outbox entry for a rebalance that is waiting to be exported.
type due struct {
	store.ExportKey
	group     string
	startedAt int64
	state     store.ExportState
	// pinned is the snapshot of an open rebalance to export. It must stay the same until it is sent, even across a
	// crash, so it is not sent before it is committed.
	pinned *rebalance.Rebalance
	commit uint64 // the store commit that makes pinned durable
	// recovery is set if only the recovery is due. Such an entry has no outbox row, because older versions would reject
	// a row with a new state. Recovery.Due in the rebalance records it instead.
	recovery bool
	// attempted is set once the exporter may have sent the entry. Backfill must not change its rebalance from then on.
	attempted bool
}

// row returns the entry's store row.
func (d *due) row() store.ExportRow {
	row := store.ExportRow{State: d.state}
	if d.pinned != nil {
		row.Open = d.pinned.Encode()
	}
	return row
}

func exportKey(r *rebalance.Rebalance) store.ExportKey {
	return store.ExportKey{Partition: r.ID.Partition, Offset: r.ID.Offset}
}

// add queues a rebalance for export.
func (o *outbox) add(r *rebalance.Rebalance) {
	d := &due{ExportKey: exportKey(r), group: r.Group, startedAt: r.StartedAt, state: store.ExportDue}
	o.due = append(o.due, d)
	o.persist(d)
}

// addRecovery queues a rebalance's lag recovery for export.
func (o *outbox) addRecovery(r *rebalance.Rebalance) {
	o.due = append(o.due, &due{ExportKey: exportKey(r), group: r.Group, startedAt: r.StartedAt, recovery: true})
}

func (o *outbox) persist(d *due) {
	if o.notifier.Store != nil {
		o.notifier.Store.Export(d.ExportKey, d.row())
	}
}

// forget deletes an entry's store row.
func (o *outbox) forget(k store.ExportKey) {
	if o.notifier.Store != nil {
		o.notifier.Store.Export(k, store.ExportRow{})
	}
}

// dropBefore removes the unsent rebalances that started before the given time, in Unix milliseconds.
func (o *outbox) dropBefore(before int64) {
	o.due = slices.DeleteFunc(o.due, func(d *due) bool {
		old := d.startedAt < before && !d.recovery && d.state != store.ExportIncomplete
		if old {
			o.forget(d.ExportKey)
		}
		return old
	})
}

// attempts returns the offsets of a partition's rebalances whose export may have to be repeated.
func (o *outbox) attempts(partition int32) map[kafka.Offset]bool {
	offsets := make(map[kafka.Offset]bool)
	for _, d := range o.due {
		if d.Partition == partition && d.attempted {
			offsets[d.Offset] = true
		}
	}
	return offsets
}

// restore replaces a partition's outbox entries with the given stored rows. A row is deleted unless its rebalance is
// among those that the kept iterator yields. restore returns an error if a row cannot be decoded.
func (o *outbox) restore(
	partition int32, rows map[store.ExportKey]store.ExportRow, kept iter.Seq[*rebalance.Rebalance],
) (err error) {
	o.due = slices.DeleteFunc(o.due, func(d *due) bool { return d.Partition == partition })
	for r := range kept {
		if r.Recovery != nil && r.Recovery.Due {
			o.addRecovery(r)
		}
		row, there := rows[exportKey(r)]
		if !there {
			continue
		}
		d := &due{ExportKey: exportKey(r), group: r.Group, startedAt: r.StartedAt, state: row.State, attempted: true}
		if d.state == store.ExportOpen {
			if d.pinned, err = rebalance.Decode(r.ID, row.Open); err != nil {
				return fmt.Errorf("restore an export of partition %d: %w", partition, err)
			}
		}
		o.due = append(o.due, d)
		delete(rows, d.ExportKey)
	}
	for k := range rows {
		o.forget(k) // its rebalance is gone
	}
	slices.SortFunc(o.due, func(a, b *due) int {
		return cmp.Or(
			cmp.Compare(a.startedAt, b.startedAt),
			cmp.Compare(a.Partition, b.Partition),
			cmp.Compare(a.Offset, b.Offset),
		)
	})
	return nil
}

// rows yields every outbox row, for rebuilding the store.
func (o *outbox) rows(yield func(store.ExportKey, store.ExportRow) bool) {
	for _, d := range o.due {
		if !d.recovery && !yield(d.ExportKey, d.row()) {
			return
		}
	}
}

// pending returns up to limit of the oldest durable exports. An export that is not durable yet still counts toward the
// limit, so that later exports do not take its place. isSlow reports whether to stop waiting for an open rebalance to
// end.
func (o *outbox) pending(limit int, isSlow func(*rebalance.Rebalance) bool) (list []Export) {
	o.sweep()
	found := 0
	for _, d := range o.due {
		if found == limit {
			break
		}
		if e := o.export(d, isSlow); e.Rebalance != nil {
			found++
			if o.notifier.durable(d.commit) {
				list, d.attempted = append(list, e), true
			}
		}
	}
	return list
}

// sweepEach is the minimum number of entries by which the outbox must grow between sweeps.
const sweepEach = 64

// sweep drops the entries whose rebalance is no longer retained. It runs only once the outbox has doubled, which
// amortizes its cost and still bounds an outbox that is never drained.
func (o *outbox) sweep() {
	o.swept = min(o.swept, len(o.due))
	if len(o.due) < o.swept+max(o.swept, sweepEach) {
		return
	}
	o.due = slices.DeleteFunc(o.due, func(d *due) bool {
		gone := o.rebalance(d) == nil && !o.notifier.isUnpublished(d.group)
		if gone {
			o.forget(d.ExportKey)
		}
		return gone
	})
	o.swept = len(o.due)
}

// rebalance returns an entry's rebalance, or nil if it was dropped or has not been published yet.
func (o *outbox) rebalance(d *due) *rebalance.Rebalance {
	list, _ := o.notifier.viewBuilder.rebalances.Get(d.group)
	if i := slices.IndexFunc(list, func(r *rebalance.Rebalance) bool { return exportKey(r) == d.ExportKey }); i >= 0 {
		return list[i]
	}
	return nil
}

// export returns the Export for outbox entry d, or the zero value if the entry is not ready to be exported.
func (o *outbox) export(d *due, isSlow func(*rebalance.Rebalance) bool) (e Export) {
	r := o.rebalance(d)
	if r == nil || !r.Settled || r.ID.ClusterID == "" { // the cluster ID is part of the export
		return e
	}
	if d.state == store.ExportDue && r.Open() && isSlow(r) && !o.notifier.isUnpublished(r.Group) {
		o.pin(d, r)
	}
	switch {
	case d.recovery && r.Recovery != nil && r.Recovery.Due:
		return Export{Rebalance: r, Recovery: true}
	case d.recovery: // the recovery is not durable yet
		return e
	case d.state == store.ExportOpen:
		return Export{Rebalance: d.pinned, Incomplete: true}
	case r.Open():
		return e
	}
	return Export{Rebalance: r, Completion: d.state == store.ExportIncomplete}
}

// pin saves the current state of in-progress rebalance r in outbox entry d, so that the export does not change until it
// is sent.
func (o *outbox) pin(d *due, r *rebalance.Rebalance) {
	d.state, d.pinned = store.ExportOpen, r
	if o.notifier.Store != nil {
		d.commit = o.notifier.Store.Commit()
	}
	o.persist(d)
}

// sent records that export e has been sent. A rebalance that was exported while still in progress is exported again
// when it ends.
func (o *outbox) sent(e *Export) {
	i := slices.IndexFunc(o.due, func(d *due) bool {
		return d.ExportKey == exportKey(e.Rebalance) && d.recovery == e.Recovery
	})
	if i < 0 {
		return
	}
	d := o.due[i]
	if e.Incomplete {
		d.state, d.pinned = store.ExportIncomplete, nil
		o.persist(d)
		return
	}
	o.due = slices.Delete(o.due, i, i+1)
	if d.recovery {
		o.notifier.explainer.RecoveryExported(e.Rebalance)
		o.notifier.endSlice()
		return
	}
	o.forget(d.ExportKey)
}
