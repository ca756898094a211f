package pipeline

import (
	"cmp"
	"fmt"
	"iter"
	"slices"

	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/store"
)

// outbox is the rebalances that are to be exported, in the order in which they came.
// The store has a row for each, so that a crash loses none.
type outbox struct {
	news  *news // has the rebalances themselves, and the store
	due   []*due
	swept int // len(due) after the last sweep
}

// due is a rebalance that is to be exported.
type due struct {
	store.ExportKey
	group     string
	startedAt int64
	state     store.ExportState
	// pinned is what is exported while it is open: the same until it was sent,
	// also after a crash, so that it is not sent before the commit.
	pinned *rebalance.Rebalance
	commit uint64 // of the store
	// recovery: only that is due. It has no row here, since earlier releases would refuse one of
	// another state: the rebalance itself says so.
	recovery bool
}

// row is what a store keeps of it.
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

// add has a rebalance exported.
func (o *outbox) add(r *rebalance.Rebalance) {
	d := &due{ExportKey: exportKey(r), group: r.Group, startedAt: r.StartedAt, state: store.ExportDue}
	o.due = append(o.due, d)
	o.persist(d)
}

// addRecovery has the recovery of a rebalance exported.
func (o *outbox) addRecovery(r *rebalance.Rebalance) {
	o.due = append(o.due, &due{ExportKey: exportKey(r), group: r.Group, startedAt: r.StartedAt, recovery: true})
}

func (o *outbox) persist(d *due) {
	if o.news.Store != nil {
		o.news.Store.Export(d.ExportKey, d.row())
	}
}

// forget removes what the store keeps of one.
func (o *outbox) forget(k store.ExportKey) {
	if o.news.Store != nil {
		o.news.Store.Export(k, store.ExportRow{})
	}
}

// restore replaces what is due of a partition by what the store has of it. A row
// counts only if its rebalance is among those that are kept. The error is of a row
// that cannot be read.
func (o *outbox) restore(partition int32, rows map[store.ExportKey]store.ExportRow, kept iter.Seq[*rebalance.Rebalance]) (err error) {
	o.due = slices.DeleteFunc(o.due, func(d *due) bool { return d.Partition == partition })
	for r := range kept {
		if r.Recovery != nil && r.Recovery.Due {
			o.addRecovery(r)
		}
		row, there := rows[exportKey(r)]
		if !there {
			continue
		}
		d := &due{ExportKey: exportKey(r), group: r.Group, startedAt: r.StartedAt, state: row.State}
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
		return cmp.Or(cmp.Compare(a.startedAt, b.startedAt), cmp.Compare(a.Partition, b.Partition), cmp.Compare(a.Offset, b.Offset))
	})
	return nil
}

// rows is the outbox for a store that was rebuilt.
func (o *outbox) rows(yield func(store.ExportKey, store.ExportRow) bool) {
	for _, d := range o.due {
		if !d.recovery && !yield(d.ExportKey, d.row()) {
			return
		}
	}
}

// pending returns the oldest exports that are durable. One that is not takes a place
// all the same, so that no later one comes before it. Of a rebalance that is open,
// isSlow reports whether to wait no longer for its end.
func (o *outbox) pending(most int, isSlow func(*rebalance.Rebalance) bool) (list []Export) {
	o.sweep()
	found := 0
	for _, d := range o.due {
		if found == most {
			break
		}
		if e := o.export(d, isSlow); e.Rebalance != nil {
			found++
			if o.news.durable(d.commit) {
				list = append(list, e)
			}
		}
	}
	return list
}

// sweepEach is how much an outbox grows at least until it is swept again.
const sweepEach = 64

// sweep drops exports whose rebalance is gone. It runs when the outbox has doubled, so
// that it costs little, and an outbox that nobody empties stays bounded.
func (o *outbox) sweep() {
	o.swept = min(o.swept, len(o.due))
	if len(o.due) < o.swept+max(o.swept, sweepEach) {
		return
	}
	o.due = slices.DeleteFunc(o.due, func(d *due) bool {
		gone := o.rebalance(d) == nil && !o.news.isUntold(d.group)
		if gone {
			o.forget(d.ExportKey)
		}
		return gone
	})
	o.swept = len(o.due)
}

// rebalance is the rebalance itself; nil if it is gone, or was not told yet.
func (o *outbox) rebalance(d *due) *rebalance.Rebalance {
	list, _ := o.news.draft.rebalances.Get(d.group)
	if i := slices.IndexFunc(list, func(r *rebalance.Rebalance) bool { return exportKey(r) == d.ExportKey }); i >= 0 {
		return list[i]
	}
	return nil
}

// export is what is to be exported now, if anything.
func (o *outbox) export(d *due, isSlow func(*rebalance.Rebalance) bool) (e Export) {
	r := o.rebalance(d)
	if r == nil || !r.Settled || r.ID.ClusterID == "" { // which is part of what is exported
		return e
	}
	if d.state == store.ExportDue && r.Open() && isSlow(r) && !o.news.isUntold(r.Group) {
		o.pin(d, r)
	}
	switch {
	case d.recovery && r.Recovery != nil && r.Recovery.Due:
		return Export{Rebalance: r, Recovery: true}
	case d.recovery: // it is not durable yet
		return e
	case d.state == store.ExportOpen:
		return Export{Rebalance: d.pinned, Incomplete: true}
	case r.Open():
		return e
	}
	return Export{Rebalance: r, Completion: d.state == store.ExportIncomplete}
}

// pin has a rebalance exported as it is now.
func (o *outbox) pin(d *due, r *rebalance.Rebalance) {
	d.state, d.pinned = store.ExportOpen, r
	if o.news.Store != nil {
		d.commit = o.news.Store.Commit()
	}
	o.persist(d)
}

// sent notes that a rebalance was exported. One that was open is due once more, when
// it is over.
func (o *outbox) sent(e *Export) {
	i := slices.IndexFunc(o.due, func(d *due) bool { return d.ExportKey == exportKey(e.Rebalance) && d.recovery == e.Recovery })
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
		o.news.explainer.RecoveryExported(e.Rebalance)
		o.news.endSlice()
		return
	}
	o.forget(d.ExportKey)
}
