//go:build e2e && linux

package soak

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/proxy"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

// These are the types of fault targets.
const (
	aBroker     = "broker"
	aController = "controller"
	aSidecar    = "sidecar"
	aNetwork    = "network of sidecar"
)

// faultKind is one way to break a target.
type faultKind struct {
	verb, target string
	ids          []int32
	hangs        bool // connections hang instead of failing
	cutsPeers    bool
	recovery     float64 // typical seconds that healing takes
	apply        applyFunc
}

// applyFunc breaks the target, calls hold, and heals the target.
type applyFunc func(s *soak, id int32, hold func()) error

var (
	brokers     = []int32{1, 2, 3}
	controllers = []int32{3001, 3002, 3003}
	killable    = []int32{2, 3} // all but the survivor

	stall, reset = (*proxy.Proxy).Stall, (*proxy.Proxy).Reset
)

var faultKinds = []*faultKind{
	{verb: "kill", target: aBroker, ids: brokers, recovery: 15, apply: killBroker},
	{verb: "freeze", target: aBroker, ids: brokers, hangs: true, recovery: 5, apply: freezeServer},
	{verb: "kill", target: aController, ids: controllers, recovery: 10, apply: killController},
	{verb: "freeze", target: aController, ids: controllers, hangs: true, apply: freezeServer},
	{verb: "kill", target: aSidecar, ids: killable, apply: killSidecar},
	{verb: "wipe", target: aSidecar, ids: killable, apply: wipeSidecar},
	{verb: "freeze", target: aSidecar, ids: brokers, hangs: true, apply: freezeSidecar},
	{verb: "stall Kafka", target: aNetwork, ids: brokers, hangs: true, apply: cut(stall, true, false)},
	{verb: "reset Kafka", target: aNetwork, ids: brokers, apply: cut(reset, true, false)},
	{verb: "stall peer", target: aNetwork, ids: brokers, cutsPeers: true, apply: cut(stall, false, true)},
	{verb: "reset whole", target: aNetwork, ids: brokers, cutsPeers: true, apply: cut(reset, true, true)},
}

// fault is one planned fault.
type fault struct {
	*faultKind
	id           int32
	at, length   time.Duration
	began, ended time.Time // guarded by the faultLog
}

func (f *fault) String() string { return fmt.Sprintf("%s %s %d", f.verb, f.target, f.id) }

// plan returns about 420 faults per hour. It goes through all kinds in random order before it repeats one. Most faults
// are short, but a third outlast the tolerances of the checks. Two brokers or two controllers are seldom down together,
// because the sidecars may then rightly say that nothing is current.
func plan(r *rand.Rand, total time.Duration) (all []*fault) {
	var kinds []int
	for at := between(r, 1, 5); at < total; at += between(r, 3, 14) {
		if len(kinds) == 0 {
			kinds = r.Perm(len(faultKinds))
		}
		f := &fault{faultKind: faultKinds[kinds[0]], at: at, length: between(r, 0.5, 8)}
		if kinds = kinds[1:]; r.IntN(3) == 0 {
			f.length = between(r, 15, 35)
		}
		f.length = min(f.length, total-at)
		free := slices.Clone(f.ids)
		for _, o := range all {
			if o.target == f.target && (o.at+o.length).Seconds()+o.recovery > at.Seconds() {
				free = slices.DeleteFunc(free, func(id int32) bool { return id == o.id })
			}
		}
		if len(free) > 1 {
			f.id = pick(r, free)
			all = append(all, f)
		} else {
			kinds = append(kinds, slices.Index(faultKinds, f.faultKind))
		}
	}
	return all
}

// inject runs the faults, and returns when all are healed. A fault waits until its target has recovered from the
// previous fault.
func (s *soak) inject(faults []*fault) {
	var running sync.WaitGroup
	targets := map[string]*sync.Mutex{}
	for _, f := range faults {
		name := fmt.Sprint(f.target, f.id)
		if targets[name] == nil {
			targets[name] = new(sync.Mutex)
		}
		target := targets[name]
		_ = pause.For(s.t.Context(), time.Until(s.began.Add(f.at))) // the context outlives this function
		running.Go(func() {
			target.Lock()
			defer target.Unlock()
			s.logf("%s for %s", f, f.length)
			defer s.faults.begin(f)()
			assert.NoError(s.t, f.apply(s, f.id, func() { time.Sleep(f.length) }), "%s", f)
		})
	}
	running.Wait()
}

// killBroker sometimes restarts the broker in another rack, which makes groups rebalance at a later trigger.
func killBroker(s *soak, id int32, hold func()) error {
	err := s.KillBroker(id)
	hold()
	rack := fmt.Sprintf("rack-%d-%d", id, s.faults.ordinal("kill", aBroker, id)/2)
	return errors.Join(err, s.Restart(id, realkafka.WithRack(rack)))
}

func killController(s *soak, id int32, hold func()) error {
	err := s.KillController(id)
	hold()
	return errors.Join(err, s.Restart(id))
}

func freezeServer(s *soak, id int32, hold func()) error {
	err := s.Pause(id)
	hold()
	return errors.Join(err, s.Resume(id))
}

func killSidecar(s *soak, id int32, hold func()) error {
	s.sidecars[id].kill()
	hold()
	return s.sidecars[id].start(await.Context(s.t))
}

func wipeSidecar(s *soak, id int32, hold func()) error {
	c := s.sidecars[id]
	s.rememberHistory(c)
	c.kill()
	err := os.RemoveAll(c.store)
	c.receiver = s.newReceiver(id)
	hold()
	return errors.Join(err, c.start(await.Context(s.t)))
}

func freezeSidecar(s *soak, id int32, hold func()) error {
	process := s.sidecars[id].process
	err := process.Signal(syscall.SIGSTOP)
	hold()
	return errors.Join(err, process.Signal(syscall.SIGCONT))
}

// cut returns a fault that cuts a sidecar off from Kafka, from its peers, or from both.
func cut(how func(*proxy.Proxy) (heal func()), kafka, peers bool) applyFunc {
	return func(s *soak, id int32, hold func()) error {
		c := s.sidecars[id]
		if kafka {
			defer how(c.kafka)()
		}
		if peers {
			defer how(c.peers)()
			defer how(c.incoming)()
		}
		hold()
		return nil
	}
}

// faultLog records the faults that have begun. It is safe for concurrent use.
type faultLog struct {
	mu  sync.Mutex
	all []*fault
}

func (l *faultLog) begin(f *fault) (end func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	f.began, l.all = time.Now(), append(l.all, f)
	return func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		f.ended = time.Now()
	}
}

// during returns copies of the faults that were active at some time from from to to.
func (l *faultLog) during(from, to time.Time) (active []fault) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, f := range l.all {
		if f.began.Before(to) && (f.ended.IsZero() || f.ended.After(from)) {
			active = append(active, *f)
		}
	}
	return active
}

func (l *faultLog) soFar() []fault { return l.during(time.Time{}, time.Now()) }

// ordinal counts the faults of one kind that a target has had.
func (l *faultLog) ordinal(verb, target string, id int32) int {
	other := func(f fault) bool { return f.verb != verb || f.target != target || f.id != id }
	return len(slices.DeleteFunc(l.soFar(), other))
}

func (l *faultLog) summary() string {
	all, counts := l.soFar(), map[string]int{}
	for _, f := range all {
		counts[f.verb+" "+f.target]++
	}
	return fmt.Sprintf("%d faults: %v", len(all), counts)
}
