//go:build e2e && linux

package soak

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/test/harness/await"
)

// A response agrees with Kafka if each quantity in it is within the range that Kafka reported from a tolerance before
// the request until lookahead after the response. The tolerance is the sum of the documented bounds that apply.
const (
	// gracePeriod is how long an interruption may go unreported (docs/http.md).
	gracePeriod = 5 * time.Second
	// hangTimeout applies after a freeze or stall, which is detected only when a request times out (docs/http.md).
	hangTimeout = 10 * time.Second
	// diskDelay applies to groups that are read from a log directory (offsets.source in docs/configuration.md).
	diskDelay = 5 * time.Second
	// lookahead covers a sidecar that is ahead of the oracle's polling, or of the brokers' metadata.
	lookahead = 3 * time.Second
)

// exchange is one request to a sidecar, and its result.
type exchange struct {
	question       string
	sidecar        int32
	sent, received time.Time
	claims         []claim
	err            error
}

// query keeps querying every sidecar, and judges each response once the oracle has looked ahead.
func (s *soak) query(g *tasks) {
	for id, c := range s.sidecars {
		r := random(fmt.Sprint("questions ", id))
		g.every(400*time.Millisecond, func(context.Context) {
			q := pick(r, questions)
			e := exchange{question: q.name, sidecar: id, sent: time.Now()}
			e.claims, e.err = q.ask(c, r)
			e.received = time.Now()
			g.Go(func() {
				time.Sleep(lookahead)
				result, evidence := s.judge(&e)
				s.tally.add(q.name, result)
				if result == violation {
					s.violation(e.sent, "%s at sidecar %d, which took %s: %s", q.name, id,
						e.received.Sub(e.sent).Round(time.Millisecond), strings.Join(evidence, "; "))
				}
			})
		})
	}
}

// awaitAgreement waits until every sidecar is ready, and responds to every question in agreement with Kafka.
func (s *soak) awaitAgreement() {
	r := random("agreement")
	for id, c := range s.sidecars {
		for _, q := range questions {
			await.Until(s.t, fmt.Sprintf("%s at sidecar %d agrees with Kafka", q.name, id), func() error {
				time.Sleep(100 * time.Millisecond)
				if _, err := c.request("/readyz", ""); err != nil {
					return err
				}
				e := exchange{question: q.name, sidecar: id, sent: time.Now()}
				e.claims, e.err = q.ask(c, r)
				e.received = time.Now()
				if result, evidence := s.judge(&e); result != agreed {
					return fmt.Errorf("%s: %v", outcomeNames[result], evidence)
				}
				return nil
			})
		}
	}
}

func (s *soak) judge(e *exchange) (result outcome, evidence []string) {
	_, refused := errors.AsType[*refusal](e.err)
	switch {
	case errors.Is(e.err, errQualified):
		return saidStale, nil
	case e.err != nil && !refused && slices.ContainsFunc(s.faults.during(e.sent, e.received),
		func(f fault) bool { return f.target == aSidecar && f.id == e.sidecar }):
		return sidecarDown, nil
	case e.err != nil:
		return violation, []string{e.err.Error()}
	}
	for _, c := range e.claims {
		w, tolerance := s.windowFor(c.subject, e)
		wrong := c.contradictions(w.facts)
		switch {
		case len(wrong) > 0 && w.complete && !c.fellBetweenSamples(w):
			result = violation
			evidence = append(evidence, fmt.Sprintf("%s, with a tolerance of %s: %s", c.subject, tolerance,
				strings.Join(wrong, ", ")))
		case len(wrong) > 0 || w.facts == nil:
			result = max(result, noOracle)
		}
	}
	return result, evidence
}

// fellBetweenSamples reports whether the claim describes an epoch that began and ended between two samples, and
// contradicts Kafka only in its members, which the oracle has therefore not seen.
func (c claim) fellBetweenSamples(w window) bool {
	epoch, known := c.facts["epoch"]
	if !known || slices.Contains(w.epochs, epoch.low) {
		return false
	}
	c.facts, c.partial = maps.Clone(c.facts), true
	maps.DeleteFunc(c.facts, func(name string, _ span) bool { return strings.HasPrefix(name, hasMember) })
	return len(c.contradictions(w.facts)) == 0
}

func TestOnlyMembersOfUnsampledEpochsAreExcused(t *testing.T) {
	w := window{epochs: []int{4, 6}, facts: facts{"exists": exactly(1), "epoch": {4, 6}, hasMember + "a": exactly(1)}}
	withNewMember := func(epoch, exists int) claim {
		return claim{facts: facts{"exists": exactly(exists), "epoch": exactly(epoch), hasMember + "b": exactly(1)}}
	}
	assert.True(t, withNewMember(5, 1).fellBetweenSamples(w))
	assert.False(t, withNewMember(6, 1).fellBetweenSamples(w), "the epoch was sampled")
	assert.False(t, withNewMember(7, 1).fellBetweenSamples(w), "Kafka never reached the epoch")
	assert.False(t, withNewMember(5, 0).fellBetweenSamples(w), "the claim is also wrong about another quantity")
	assert.False(t, claim{facts: facts{hasMember + "b": exactly(1)}}.fellBetweenSamples(w), "the claim has no epoch")
}

func TestBriefClassicMemberIsKnownFromItsSync(t *testing.T) {
	s, group := new(soak), groupIDs[0]
	with := func(members ...string) facts { return groupFacts("classic", "Stable", 1, 0, members) }
	s.oracle.record(group, 1, with("a"))
	s.oracle.record(syncsOf(group), -1, facts{hasMember + "b": exactly(1)})
	w, _ := s.windowFor(group, &exchange{sent: time.Now(), received: time.Now()})
	assert.Empty(t, claim{facts: with("a", "b")}.contradictions(w.facts))
	assert.Empty(t, claim{facts: with("a")}.contradictions(w.facts))
	assert.NotEmpty(t, claim{facts: with("a", "c")}.contradictions(w.facts), "c has never synced")
	assert.NotEmpty(t, claim{facts: with("b")}.contradictions(w.facts), "a was a member throughout")
}

// windowFor returns what Kafka said about a subject around the time of an exchange, and the tolerance that it used.
func (s *soak) windowFor(subject string, e *exchange) (w window, tolerance time.Duration) {
	if subject == allGroups {
		w = window{facts: facts{"exists": exactly(len(s.services))}, complete: true}
		for _, group := range groupIDs {
			one, t := s.windowFor(group, e)
			exists := one.facts["exists"]
			if tolerance = max(tolerance, t); !one.complete && (group == transient || exists.low == 0) {
				exists = span{0, 1}
			}
			w.facts.add("exists", exists.low, exists.high)
		}
		return w, tolerance
	}
	tolerance, end := gracePeriod, e.received.Add(lookahead)
	recent := s.faults.during(e.sent.Add(-hangTimeout), e.received)
	if slices.ContainsFunc(recent, func(f fault) bool { return f.hangs }) {
		tolerance += hangTimeout
	}
	w = s.oracle.window(subject, e.sent.Add(-tolerance), end)
	if subject != cluster && slices.Contains(w.brokers, onDisk) {
		tolerance += diskDelay
		w = s.oracle.window(subject, e.sent.Add(-tolerance), end)
	}
	if w.facts != nil {
		// A crashed broker can be elected until it is fenced. It never describes its groups, so only the metadata shows
		// that it was their coordinator.
		elected := maps.Clone(w.facts)
		maps.Copy(elected, s.oracle.window(leaderOf(subject), e.sent.Add(-tolerance), end).facts)
		w.facts.widen(elected)
		// A classic group is not sampled during a rebalance, so only the member itself may know of a brief membership.
		for member := range s.oracle.window(syncsOf(subject), e.sent.Add(-tolerance), end).facts {
			w.facts[member] = span{w.facts[member].low, 1}
		}
	}
	return w, tolerance
}

// contradictions describes the quantities of the claim that are outside the range that Kafka reported.
func (c claim) contradictions(kafka facts) (wrong []string) {
	names := facts{}
	if maps.Copy(names, c.facts); !c.partial {
		maps.Copy(names, kafka)
	}
	for _, name := range slices.Sorted(maps.Keys(names)) {
		if got, want := c.facts[name].low, kafka[name]; got < want.low || got > want.high {
			wrong = append(wrong, fmt.Sprintf("%q is %d (Kafka: %s)", name, got, want))
		}
	}
	return wrong
}
