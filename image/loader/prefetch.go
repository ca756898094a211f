package loader

import (
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/platform/fault"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
)

// These constants size the slabs of records that the decoding goroutine passes to the replaying goroutine. Decoding a
// snapshot takes about as long as replaying it, so a separate goroutine decodes ahead of the replay. Slabs are large
// enough to amortize the handoff, and numerous enough that a brief stall on one side does not block the other.
const (
	slabSteps   = 512
	slabRecords = 4096
	slabs       = 8
)

// slab holds consecutive data records of a snapshot, either decoded or packed.
type slab struct {
	decoder record.Decoder
	frames  []byte       // encoded records, which decoded strings alias
	packer  image.Packer // gets the latest log directories each time the slab is recycled
	steps   []step
	records int
	err     error // error that followed the records; io.EOF at the end of the snapshot
}

// step is one item in a slab: either a decoded record or a run of packed partitions. For a run, the decoded field holds
// the position of the first record.
type step struct {
	decoded
	run image.Run
}

// add appends r, the i-th record of batch b, to the slab.
func (s *slab) add(b *recordbatch.Batch, r *recordbatch.Record, i int) {
	s.records++
	if n := len(s.steps); n > 0 && i > 0 {
		if last := &s.steps[n-1]; last.run.Len > 0 && r.Offset == last.offset+kafka.Offset(last.run.Len) &&
			s.packer.Pack(&last.run, r.Value) {
			return
		}
	}
	s.steps = append(s.steps, step{})
	next := &s.steps[len(s.steps)-1]
	if s.packer.Pack(&next.run, r.Value) {
		next.offset, next.epoch, next.index = r.Offset, b.LeaderEpoch, i
		return
	}
	start := len(s.frames)
	s.frames = append(s.frames, r.Value...)
	next.decoded = decode(&s.decoder, s.frames[start:], b, r.Offset, i)
}

// prefetcher decodes a snapshot ahead of its replay.
type prefetcher struct {
	next    func() (recordbatch.Batch, error)
	batches recordbatch.Decoder
	filling *slab
	free    chan *slab
	full    chan *slab // closed after a slab with an error is sent
	all     []*slab
	panics  fault.Relay
}

func startPrefetcher(next func() (recordbatch.Batch, error)) *prefetcher {
	a := &prefetcher{next: next, free: make(chan *slab, slabs), full: make(chan *slab, slabs)}
	for range slabs {
		s := new(slab)
		s.decoder.BorrowStrings() // a delta does not retain records
		s.decoder.Hold()
		a.all = append(a.all, s)
		a.free <- s
	}
	go a.run()
	return a
}

// stop stops decoding and waits until the prefetcher will no longer call its next function. It returns the number of
// unknown tagged fields seen.
func (a *prefetcher) stop() (unknownTags int) {
	close(a.free)
	for range a.full {
	}
	a.panics.Repanic() // otherwise a truncated snapshot would look complete
	for _, s := range a.all {
		unknownTags += s.decoder.UnknownTags()
	}
	return unknownTags
}

// run fills slabs with decoded records until a.next fails or the a.free channel is closed.
func (a *prefetcher) run() {
	defer close(a.full)
	defer a.panics.Recover()
	for a.acquire() {
		b, err := a.next()
		if err == nil && !b.IsControl() {
			err = a.decode(&b)
		}
		if err != nil {
			if a.acquire() { // the last good record may have filled a slab
				a.send(err)
			}
			return
		}
	}
}

// acquire ensures that there is a slab to fill. It returns false if the prefetcher has been stopped.
func (a *prefetcher) acquire() bool {
	if a.filling != nil {
		return true
	}
	s, ok := <-a.free
	if !ok {
		return false
	}
	s.decoder.Release()
	s.frames, s.steps, s.records, s.err = s.frames[:0], s.steps[:0], 0, nil
	a.filling = s
	return true
}

// send passes the current slab to the replaying goroutine. err is the error, if any, that occurred after the slab's
// last record.
func (a *prefetcher) send(err error) {
	s := a.filling
	s.err, a.filling = err, nil
	a.full <- s // never blocks: the channel has room for every slab
}

func (a *prefetcher) decode(b *recordbatch.Batch) error {
	if err := a.batches.Start(b); err != nil {
		return err
	}
	var r recordbatch.Record
	for i := 0; a.batches.Next(&r); i++ {
		if a.filling == nil && !a.acquire() {
			return nil
		}
		s := a.filling
		s.add(b, &r, i)
		if len(s.steps) == slabSteps || s.records == slabRecords {
			a.send(nil)
		}
	}
	return a.batches.Err()
}
