package schedule

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/kafka"
)

// diary notes events with their times since a whole second.
type diary struct {
	Scheduler
	t     *testing.T
	began time.Time

	mu     sync.Mutex
	events []string
}

func simulate(t *testing.T, test func(d *diary)) {
	synctest.Test(t, func(t *testing.T) { test(&diary{t: t, began: time.Now()}) })
}

func (d *diary) note(name string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.events = append(d.events, fmt.Sprint(name, " ", time.Since(d.began)))
}

// start runs m, with runs of the given length.
func (d *diary) start(name string, m Measurement, length time.Duration) {
	m.Take = func(ctx context.Context) {
		d.note(name)
		_ = pause.For(ctx, length)
	}
	go d.Run(d.t.Context(), &m)
}

func (d *diary) expect(after time.Duration, events ...string) {
	d.t.Helper()
	<-time.After(after)
	synctest.Wait()
	d.mu.Lock()
	defer d.mu.Unlock()
	require.Equal(d.t, events, d.events)
	d.events = nil
}

func TestRunsShareTicks(t *testing.T) {
	simulate(t, func(d *diary) {
		d.expect(300 * time.Millisecond)
		d.start("a", Measurement{Every: Fixed(2 * time.Second)}, 100*time.Millisecond)
		d.expect(4*time.Second, "a 300ms", "a 2s", "a 4s")
	})
	simulate(t, func(d *diary) {
		d.start("hurried", Measurement{Every: Fixed(700 * time.Millisecond), IsDelayed: true}, 0)
		d.expect(2*time.Second, "hurried 700ms", "hurried 1.4s")
	})
}

func TestEvaluationWaitsBrieflyForMeasurements(t *testing.T) {
	for length, delay := range map[time.Duration]string{100 * time.Millisecond: ".1s", 3 * time.Second: ".25s"} {
		simulate(t, func(d *diary) {
			d.start("evaluate", Measurement{Stage: Evaluate, Every: Fixed(5 * time.Second), IsDelayed: true}, 0)
			d.start("measure", Measurement{Every: Fixed(5 * time.Second), IsDelayed: true, Pace: FromStart}, length)
			d.expect(11*time.Second, "measure 5s", "evaluate 5"+delay, "measure 10s", "evaluate 10"+delay)
		})
	}
}

func TestHungMeasurementDelaysOnlyItsOwnTick(t *testing.T) {
	simulate(t, func(d *diary) {
		d.start("evaluate", Measurement{Stage: Evaluate, Every: Fixed(5 * time.Second), IsDelayed: true}, 0)
		d.start("measure", Measurement{Every: Fixed(5 * time.Second), IsDelayed: true}, time.Hour)
		d.expect(15*time.Second, "measure 5s", "evaluate 5.25s", "evaluate 10s", "evaluate 15s")
	})
}

func TestSlowRunIsFollowedByAPause(t *testing.T) {
	for pace, next := range map[Pace]string{FromEnd: "a 9s", FromStart: "a 6s", Strict: "a 5s"} {
		simulate(t, func(d *diary) {
			d.start("a", Measurement{Every: Fixed(5 * time.Second), Pace: pace}, 4400*time.Millisecond)
			d.expect(9*time.Second, "a 0s", next)
		})
	}
}

func TestPanicStopsOnlyItsMeasurement(t *testing.T) {
	simulate(t, func(d *diary) {
		d.start("other", Measurement{Every: Fixed(time.Second), IsDelayed: true}, 0)
		require.Panics(t, func() {
			d.Run(d.t.Context(), &Measurement{Take: func(context.Context) { panic("bug") }, Stop: func() { d.note("stop") }})
		})
		d.expect(2*time.Second, "stop 0s", "other 1s", "other 2s")
	})
}

func TestPollBacksOffPerBroker(t *testing.T) {
	simulate(t, func(d *diary) {
		const healthy, failing, denying, hanging = 1, 2, 3, 4
		requests := make(map[kafka.NodeID]int)
		targets := []Target{{Broker: healthy}, {Broker: failing}, {Broker: denying}, {Broker: hanging}}
		poll := Poll[struct{}]{
			Broker: func(kafka.NodeID) kmsg.Requestor { return nil }, Timeout: 20 * time.Second, Patience: time.Second / 2,
			Backoff: Backoff{First: 4 * time.Second, Max: 16 * time.Second, Denied: time.Hour},
			Targets: func() []Target { return targets },
			Request: func(ctx context.Context, _ kmsg.Requestor, id kafka.NodeID) (none struct{}, _ error) {
				if id == hanging {
					return none, pause.For(ctx, time.Hour)
				}
				return none, map[kafka.NodeID]error{failing: errors.New("reset"), denying: kerr.ClusterAuthorizationFailed}[id]
			},
			Handle: func(t Target, _ struct{}, _ error) { requests[t.Broker]++ },
		}
		pollFor := func(period time.Duration) {
			ctx, cancel := context.WithTimeout(d.t.Context(), period-time.Millisecond)
			defer cancel()
			d.Run(ctx, &Measurement{Every: Fixed(time.Second), Pace: FromStart, Take: poll.Take, Stop: poll.Stop})
		}
		pollFor(time.Minute)
		// The failing broker is polled after 0, 4, 12, 28 and 44 s. The hanging one times out after 20 and 44 s.
		require.Equal(t, map[kafka.NodeID]int{healthy: 60, failing: 5, denying: 1, hanging: 2}, requests)

		targets = []Target{{Broker: denying, Epoch: 1}}
		pollFor(time.Minute)
		require.Equal(t, 2, requests[denying], "the broker has restarted")
	})
}
