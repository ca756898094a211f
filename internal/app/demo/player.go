// Package demo replays a recorded cluster through the pipeline, so that anyone can try kraftside without Kafka or a
// network.
//
// A recording holds the segments of the metadata log and of __consumer_offsets that a real Kafka cluster wrote during a
// scenario, from the first record on, along with the log end offsets that its brokers reported and a Manifest.
// test/live/node creates it, and it is embedded in the binary. The player feeds the batches to the pipeline in timestamp
// order, as the sources of a live sidecar would. It uses the recording's time as the clock.
package demo

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/image/loader"
	"github.com/kraftside/kraftside/internal/app/demo/internal/replay"
	"github.com/kraftside/kraftside/internal/app/demo/recording"
	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/kafkacmd"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/store"
	"github.com/kraftside/kraftside/topichash"
)

// Options configure a Player.
type Options struct {
	// Out receives a line for each step of the scenario as it is played, and finally the Summary. It may be nil.
	Out *display.Output
	// Speed is the playback speed relative to real time. At 0, the player waits for Pause after each line instead.
	Speed float64
	Pause time.Duration
	// Until, if positive, stops playback that long after the start of the recording.
	Until time.Duration
	// StoreDir is the directory of the store, which is kept. If it is empty, the store is in memory.
	StoreDir string

	// These hooks let tests observe each stored hash and each view.
	onCheck func(pipeline.Check)
	onView  func(*pipeline.View)
}

// Summary holds the totals from playing a recording.
type Summary struct {
	// MetadataChanges counts the changes that can affect a hash: to topics, their partitions, replicas and racks, and
	// to brokers and their racks.
	MetadataChanges int `json:"metadataChanges"`
	// RebalancesExplained counts the rebalances with a certain or likely cause.
	RebalancesExplained int `json:"rebalancesExplained"`
	// HashesCompared counts the records that store a hash. Mismatches counts those that match no metadata image
	// (topichash.Drift).
	HashesCompared int `json:"hashesCompared"`
	Mismatches     int `json:"mismatches"`
}

func (s Summary) String() string {
	return fmt.Sprintf("%d metadata changes, %d rebalances explained, %d hashes compared, %d mismatches",
		s.MetadataChanges, s.RebalancesExplained, s.HashesCompared, s.Mismatches)
}

// Player plays a recording once. View, Now and StoreStatus are safe for concurrent use; the other methods are not.
type Player struct {
	handle
	o         Options
	recording *Recording
	store     *store.Store
	cluster   *replay.Replay
	settled   map[rebalance.ID]bool
	summary   Summary
	now       time.Time
}

// handle lets the demo command serve the recording.
type handle = recording.Handle[*replay.Replay]

// placeholder replaces the broker address in printed Kafka commands, because other processes may now own the recorded
// addresses. It is not $BOOTSTRAP, which the user's shell may have set to a real cluster.
var placeholder = kafkacmd.Source{Bootstrap: "HOST:PORT"}

// New returns a Player for recording r, and opens its store and pipeline.
func New(r *Recording, o Options) (*Player, error) {
	p := &Player{o: o, recording: r, settled: make(map[rebalance.ID]bool), now: time.UnixMilli(min(r.Steps[0].At, r.cluster.Batches[0].At))}
	// The player commits after every batch, and a disk would have to sync each commit.
	storeOptions := store.Options{ClusterID: r.ClusterID, Now: p.now, InMemory: o.StoreDir == ""}
	var err error
	if p.store, _, err = store.Open(cmp.Or(o.StoreDir, "/demo"), storeOptions); err != nil {
		return nil, fmt.Errorf("open the store: %w", err)
	}
	if p.cluster, err = replay.New(r.cluster, r.ClusterID, p.now, pipeline.Options{
		Store: p.store, OnMetadata: p.onMetadata, OnCheck: p.onCheck, OnRebalance: p.onRebalance,
		Exports: &pipeline.Exports{SlowAfter: time.Minute}, Connection: placeholder,
	}); err != nil {
		return nil, errors.Join(fmt.Errorf("read the store: %w", err), p.Close())
	}
	p.handle = recording.NewHandle(p.cluster)
	return p, nil
}

// View returns the pipeline's latest view.
func (p *Player) View() *pipeline.View { return p.cluster.Pipeline.View() }

// Offsets returns a group's committed offsets.
func (p *Player) Offsets(group string) []groups.CommittedOffset {
	return p.cluster.Pipeline.Offsets(group)
}

// Now returns the current playback position as a time on the recording's clock.
func (p *Player) Now() time.Time { return p.cluster.Now() }

// StoreStatus returns the status of the store.
func (p *Player) StoreStatus() store.Status { return p.store.Status() }

// Close closes the store.
func (p *Player) Close() error { return p.store.Close() }

// Play plays the recording to its end or to Options.Until, unless ctx is canceled. At the end of the recording, it returns
// an error if any metadata hash that a coordinator stored was never compared with a computed hash.
func (p *Player) Play(ctx context.Context) (Summary, error) {
	steps, stop := p.recording.Steps, int64(math.MaxInt64)
	if p.o.Until > 0 {
		stop = p.now.Add(p.o.Until).UnixMilli()
	}
	for i := range p.recording.cluster.Batches {
		b := &p.recording.cluster.Batches[i]
		for ; len(steps) > 0 && steps[0].At <= min(b.At, stop); steps = steps[1:] {
			if err := p.play(ctx, steps[0].At, func() error { return p.printStep(ctx, steps[0]) }); err != nil {
				return p.summary, err
			}
		}
		if b.At > stop {
			err := p.play(ctx, stop, p.cluster.Confirm)
			return p.summary, err
		}
		if err := p.play(ctx, b.At, func() error { return p.cluster.Append(b) }); err != nil {
			return p.summary, err
		}
	}
	if n := len(p.recording.Hashes); p.summary.HashesCompared != n {
		return p.summary, fmt.Errorf("compared %d of the %d stored hashes in the recording", p.summary.HashesCompared, n)
	}
	if err := p.cluster.Confirm(); err != nil {
		return p.summary, err
	}
	return p.summary, p.print(ctx, p.summary.String())
}

func (p *Player) printStep(ctx context.Context, s Step) error {
	if p.o.Out == nil {
		return nil
	}
	at := time.UnixMilli(s.At).In(cmp.Or(p.o.Out.Clock.Zone, time.UTC))
	return p.print(ctx, at.Format("15:04:05 MST")+"  "+humanize.Escape(s.Text))
}

// print prints a line, and pauses so that the user can read it.
func (p *Player) print(ctx context.Context, line string) error {
	if p.o.Out == nil {
		return nil
	}
	if _, err := fmt.Fprintln(p.o.Out.Out, line); err != nil || p.o.Speed > 0 {
		return err
	}
	return pause.For(ctx, p.o.Pause)
}

// play advances the clock to at, in Unix milliseconds, and runs event.
func (p *Player) play(ctx context.Context, at int64, event func() error) error {
	if err := p.advance(ctx, time.UnixMilli(at)); err != nil {
		return err
	}
	if err := event(); err != nil {
		return err
	}
	// A rebalance is only published once it is durable. Flushing keeps the output independent of disk speed.
	if err := p.cluster.Pipeline.Flush(); err != nil {
		return err
	}
	p.observe()
	return nil
}

// tick is the fixed interval at which the player advances the pipeline's clock. The intervals that the pipeline
// requests depend on disk speed, whereas the demo output must be deterministic.
const tick = 100 * time.Millisecond

// advance moves the playback clock forward.
func (p *Player) advance(ctx context.Context, to time.Time) error {
	for p.now.Before(to) {
		next := p.now.Add(tick)
		if next.After(to) {
			next = to
		}
		if p.o.Speed > 0 {
			if err := pause.For(ctx, time.Duration(float64(next.Sub(p.now))/p.o.Speed)); err != nil {
				return err
			}
		}
		p.now = next
		// Without confirmation, a partition whose groups have all stopped would look unread.
		if err := errors.Join(ctx.Err(), p.cluster.Confirm(), p.cluster.Tick(ctx, next)); err != nil {
			return err
		}
		p.observe()
	}
	return nil
}

func (p *Player) observe() {
	if p.o.onView != nil {
		p.o.onView(p.View())
	}
}

func (p *Player) onMetadata(d *delta.Delta, _ loader.Manifest) {
	for range d.Changes() {
		p.summary.MetadataChanges++
	}
}

func (p *Player) onRebalance(r *rebalance.Rebalance) {
	if !r.Settled || p.settled[r.ID] {
		return
	}
	if p.settled[r.ID] = true; r.Explained() {
		p.summary.RebalancesExplained++
	}
}

func (p *Player) onCheck(c pipeline.Check) {
	p.summary.HashesCompared++
	if c.Answer.Verdict == topichash.Drift {
		p.summary.Mismatches++
	}
	if p.o.onCheck != nil {
		p.o.onCheck(c)
	}
}
