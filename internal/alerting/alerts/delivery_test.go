package alerts

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

var (
	deliverySeeds = flag.Int("delivery-seeds", 5, "the number of seeds that TestDelivery runs")
	firstSeed     = flag.Int("delivery-from", 1, "the first seed that TestDelivery runs")
)

const (
	// faultyPeriod is how long outages and faults keep starting, and calmPeriod how long the simulation continues after the last has ended.
	// The alert for a flapping broker needs 10 minutes to resolve.
	faultyPeriod, calmPeriod = 90 * time.Minute, 12 * time.Minute
	// lastingOutage is how long each outage lasts while it could be delivered. Time without its sidecar or a receiver does not count.
	lastingOutage = 12 * time.Minute
	// longestRetry is how long a sender may wait before it notices that a receiver has recovered.
	longestRetry = 150 * time.Second
	// staleResolutionSeed restarts a sidecar with a queued resolution, after a peer has fired the same alert again.
	staleResolutionSeed = 1022
)

// TestDelivery runs three sidecars through outages of two groups and a broker, while receivers fail, disks fill up, sidecars crash with
// and without their stores, the network isolates them, and the groups' coordinator moves. It expects that:
//
//  1. When an outage ends, both receivers have an open alert for it.
//  2. No outage pages the webhook twice, except for a reason that the manual states, and that applies to this very message.
//  3. In the end, no alert remains open, except for a reason that the manual states.
func TestDelivery(t *testing.T) {
	totals := make(map[string]int)
	seeds := []int{staleResolutionSeed}
	for n := range *deliverySeeds {
		seeds = append(seeds, *firstSeed+n)
	}
	for _, seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			simulate(t, func(w *world) {
				f := newFleet(w)
				defer f.stop()
				s := &schedule{fleet: f, random: rand.New(rand.NewPCG(uint64(seed), 0)), busyUntil: make(map[string]time.Time)}
				s.run()
				f.ledger.checkNothingIsOpen()
				for name, n := range f.ledger.counts {
					totals[name] += n
				}
				if violations := f.ledger.violations; !assert.Empty(w.t, violations) {
					w.t.Log("\n" + strings.Join(f.ledger.events, "\n"))
				}
			})
		})
	}
	for _, name := range slices.Sorted(maps.Keys(totals)) {
		t.Logf("%5d %s", totals[name], name)
	}
	assert.Positive(t, totals[outagesCount])
}

// schedule starts and ends the outages and the faults of one seed.
type schedule struct {
	*fleet
	random *rand.Rand
	// busyUntil holds, by target, when its next fault or outage may start.
	busyUntil map[string]time.Time
	repairs   []repair
}

type repair struct {
	at  time.Time
	run func()
}

func (s *schedule) run() {
	for end := time.Now().Add(faultyPeriod); time.Now().Before(end); s.advance() {
		s.startOutages()
		s.startFaults()
	}
	for len(s.repairs) > 0 || len(s.ledger.ongoing()) > 0 {
		s.advance()
	}
	for range calmPeriod / fleetStep {
		s.advance()
	}
}

func (s *schedule) advance() {
	s.step()
	s.repairs = slices.DeleteFunc(s.repairs, func(r repair) bool {
		if time.Now().Before(r.at) {
			return false
		}
		r.run()
		return true
	})
	for _, o := range s.ledger.ongoing() {
		if s.canDeliver(o.subject) {
			o.deliverable += fleetStep
		} else {
			o.disturbedAt = time.Now()
		}
		if o.deliverable >= lastingOutage && time.Since(o.disturbedAt) > longestRetry {
			s.ledger.end(o)
			s.setBroken(o.subject, false)
			s.busyUntil[o.subject] = time.Now().Add(6 * time.Minute) // a group must catch up first
			s.holdOtherKind(o.subject)
		}
	}
}

// happens reports whether an event with the given mean interval happens to an undisturbed target in this step.
func (s *schedule) happens(target string, every time.Duration) bool {
	return s.random.Int64N(int64(every/fleetStep)) == 0 && time.Now().After(s.busyUntil[target])
}

func (s *schedule) startOutages() {
	isOngoing := func(subject string) bool {
		return slices.ContainsFunc(s.ledger.ongoing(), func(o *injectedOutage) bool { return o.subject == subject })
	}
	for _, subject := range fleetSubjects {
		if s.happens(subject, 10*time.Minute) && !isOngoing(subject) && !isOngoing(failingBroker) {
			s.ledger.begin(subject)
			s.setBroken(subject, true)
			s.holdOtherKind(subject)
		}
	}
}

// holdOtherKind keeps a group's stall apart from a change of the broker, which would be a reason to hold the group's alert back.
func (s *schedule) holdOtherKind(changed string) {
	for _, subject := range fleetSubjects {
		if until := time.Now().Add(3 * time.Minute); (subject == failingBroker) != (changed == failingBroker) && until.After(s.busyUntil[subject]) {
			s.busyUntil[subject] = until
		}
	}
}

func (s *schedule) startFaults() {
	for _, output := range []string{webhookHost, alertmanagerHost} {
		if s.happens(output, 25*time.Minute) {
			fault, longest := receiverFaults[s.random.IntN(len(receiverFaults))], 15*time.Minute
			if s.random.IntN(4) == 0 && fault != losesResponses {
				longest = 100 * time.Minute
			}
			s.inject(output, string(fault), longest, func(isOn bool) { s.setReceiverFault(output, fault, isOn) })
		}
	}
	for _, m := range s.members {
		name := fmt.Sprint("sidecar ", m.id)
		if s.happens(name, 30*time.Minute) {
			fault, losesStore := "crashes", s.random.IntN(3) == 0
			if losesStore {
				fault = "crashes and loses its store"
			}
			s.inject(name, fault, 5*time.Minute, func(isOn bool) { s.setCrashed(m, isOn, losesStore) })
		}
		if s.happens(name+"'s disk", 40*time.Minute) {
			s.inject(name+"'s disk", "is unwritable", 20*time.Minute, func(isOn bool) { s.setUnwritable(m, isOn) })
		}
		if s.happens(name+"'s network", 50*time.Minute) {
			s.inject(name+"'s network", "is cut off from its peers", 10*time.Minute, func(isOn bool) { s.setIsolated(m, isOn) })
		}
	}
	if s.happens("coordinator", 15*time.Minute) {
		s.moveCoordinator(s.members[s.random.IntN(len(s.members))])
	}
}

// inject turns a fault on, and schedules its repair.
func (s *schedule) inject(target, fault string, longest time.Duration, set func(isOn bool)) {
	until := time.Now().Add(time.Duration(s.random.Int64N(int64(longest))))
	s.busyUntil[target] = until.Add(fleetStep)
	s.ledger.note("%s %s", target, fault)
	s.ledger.counts["faults: "+fault]++
	set(true)
	s.repairs = append(s.repairs, repair{until, func() {
		s.ledger.note("%s has recovered", target)
		set(false)
	}})
}
