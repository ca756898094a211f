//go:build e2e && linux

package soak

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/internal/answer/describe"
	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/test/harness/groupmember"
	"github.com/kraftside/kraftside/test/harness/testbed"
	"github.com/kraftside/kraftside/web/api"
)

// service is a group with one member that consumes the orders topic all the time, except during its outages.
type service struct {
	group, protocol string
	// fails is false for a service that stays healthy. An outage kills the member, or with hangs blocks its handler.
	fails, hangs bool
	outages      []outage
}

type outage struct {
	period
	// keptMember is set if Kafka listed a member halfway through. Every new coordinator restarts a dead member's session.
	keptMember bool
}

type period struct{ from, until time.Time }

// withObjective is the service that has a max-lag rule.
const withObjective = "service-objective"

func newServices() []*service {
	return []*service{
		{group: "service-classic", protocol: "classic", fails: true},
		{group: "service-consumer", protocol: "consumer", fails: true},
		{group: "service-share", protocol: "share", fails: true},
		{group: "service-hangs", protocol: "classic", fails: true, hangs: true},
		{group: withObjective, protocol: "classic", fails: true},
		{group: "service-steady-a", protocol: "classic"},
		{group: "service-steady-b", protocol: "consumer"},
	}
}

const (
	// habitTime is how long a service runs before its first outage, so that it counts as a service.
	habitTime = 6 * time.Minute
	// outageTime allows for the time to page, and for the broker outages that hold an alert back.
	outageTime = 7 * time.Minute
	// calmTime follows each outage. It allows for the resolution, and for a rebalancePause that must not follow it.
	calmTime = 4 * time.Minute
)

// runService keeps a service running until ctx is done. It has as many outages as fit into the test's duration.
func (s *soak) runService(ctx context.Context, v *service) {
	var isHanging atomic.Bool
	member, ends := s.startService(v, &isHanging), time.Now().Add(*duration)
	defer func() { member.Kill(); member.Close() }()
	r := random(v.group)
	for calm := habitTime; pause.For(ctx, calm+between(r, 0, 60)) == nil; calm = calmTime {
		if !v.fails || time.Until(ends) < outageTime+calmTime-time.Minute {
			continue
		}
		s.logf("%s fails", v.group)
		from := time.Now()
		if isHanging.Store(v.hangs); !v.hangs {
			member.Kill()
			member.Close()
		}
		time.Sleep(time.Until(from.Add(outageTime / 2)))
		keptMember := s.hasMembers(v.group, from.Add(outageTime))
		time.Sleep(time.Until(from.Add(outageTime)))
		s.logf("%s is repaired", v.group)
		if isHanging.Store(false); !v.hangs {
			member = s.startService(v, &isHanging)
		}
		v.outages = append(v.outages, outage{period{from, time.Now()}, keptMember})
	}
}

// hasMembers reports whether Kafka lists a group as not empty. It returns false if no broker lists the group by the deadline.
func (s *soak) hasMembers(group string, deadline time.Time) bool {
	for ; time.Now().Before(deadline); time.Sleep(time.Second) {
		ctx, cancel := context.WithTimeout(s.t.Context(), maxGap)
		listed, _ := s.Admin().ListGroups(ctx) // one broker's response is enough
		cancel()
		if g, isListed := listed[group]; isListed {
			return g.State != "Empty"
		}
	}
	return false
}

func (s *soak) startService(v *service, isHanging *atomic.Bool) *groupmember.Member {
	options := append(s.clientOptions(), kgo.ClientID(v.group+"-1"), kgo.ConsumeTopics(orders))
	switch v.protocol {
	case "share":
		options = append(options, kgo.ShareGroup(v.group))
	case "consumer":
		options = append(options, kgo.ConsumerGroup(v.group), kgo.ServerSideBalancer())
	default:
		options = append(options, kgo.ConsumerGroup(v.group))
	}
	var handle groupmember.Handler
	if v.hangs {
		handle = func(ctx context.Context, _ *kgo.Client, _ *kgo.Record) {
			for isHanging.Load() && pause.For(ctx, time.Second) == nil {
			}
		}
	}
	member, err := groupmember.Start(handle, options...)
	if err != nil {
		panic(err) // the options are constant
	}
	return member
}

// notification is a webhook message.
type notification struct {
	at                                        time.Time
	sender                                    string // the webhook's path
	ID, Status, Group, Kind, Summary, Outcome string
	StartsAt                                  time.Time
}

// webhook records the messages of all sidecars. It is safe for concurrent use.
type webhook struct{ *testbed.Inbox[notification] }

func (s *soak) startWebhook() {
	s.webhook.Inbox = testbed.NewInbox(s.t, func(path string, body []byte) []notification {
		n := notification{at: time.Now(), sender: path}
		if json.Unmarshal(body, &n) != nil {
			return nil // the sender was killed
		}
		s.logf("webhook: %s %s of %q from %s: %s", n.Status, n.Kind, n.Group, path, n.Summary)
		return []notification{n}
	})
}

// about returns the messages about a group that arrived in a period.
func (w *webhook) about(group string, p period) []notification {
	return slices.DeleteFunc(w.All(), func(n notification) bool {
		return n.Group != group || n.at.Before(p.from) || n.at.After(p.until)
	})
}

// firingFor returns the first firing message in a period that counts a group as part of its own group's application, or nil.
// The services have one host, so this is right for two that are killed at the same moment.
func (w *webhook) firingFor(group string, p period) *notification {
	for _, n := range w.All() {
		isInPeriod := n.at.After(p.from) && n.at.Before(p.until)
		_, others, _ := strings.Cut(n.Summary, "The same holds for")
		if isInPeriod && n.Status == "firing" && strings.Contains(others, group) {
			return &n
		}
	}
	return nil
}

func timeOf(t api.Time) time.Time { return time.UnixMilli(int64(t)) }

// checkOutages checks that each outage has one incident, one firing message and one resolution, and that the faults alone
// caused an incident or a message only if they really held a service up.
func (s *soak) checkOutages() {
	rows := []string{"group\toutage\tincidents\tstory\tfiring\tresolved\tpaged after"}
	for _, v := range s.services {
		list, err := fetch[api.IncidentList](s.sidecars[survivor], "/v1/incidents?group="+v.group, "")
		assert.NoError(s.t, err)
		incidents, messages := list.Incidents, s.webhook.about(v.group, period{until: time.Now()})
		for _, n := range messages {
			assert.NotContains(s.t, n.Summary, "The same cause affects", "the services fail independently")
		}
		for n, o := range v.outages {
			withAftermath := period{o.from, o.until.Add(calmTime)}
			if n+1 < len(v.outages) && s.senderKeptRestarting(v.group, period{o.until, withAftermath.until}) {
				withAftermath.until = v.outages[n+1].from
			}
			isOutside := func(i api.Incident) bool {
				return timeOf(i.Start).After(o.until.Add(calmTime-time.Minute)) || timeOf(i.KnownUntil()).Before(o.from)
			}
			rows = append(rows, s.checkOutage(v, o, slices.DeleteFunc(slices.Clone(incidents), isOutside), s.webhook.about(v.group, withAftermath)))
			incidents = slices.DeleteFunc(incidents, func(i api.Incident) bool { return !isOutside(i) })
			messages = slices.DeleteFunc(messages, func(n notification) bool { return n.at.After(o.from) && n.at.Before(withAftermath.until) })
		}
		for _, i := range incidents {
			s.checkHeldUp(v.group, period{timeOf(i.Start), timeOf(i.KnownUntil())}, "the incident: "+i.Finding.Summary)
		}
		for _, n := range messages {
			s.checkHeldUp(v.group, period{n.StartsAt, n.at}, "the message: "+n.Summary)
		}
	}
	s.logf("outages:\n%s", table(rows))
}

func (s *soak) checkHeldUp(group string, p period, claim string) {
	if peak := s.truth.peakAge(group, p); peak < time.Minute {
		s.violation(p.until, "%s was at most %s behind, despite %s", group, peak, claim)
	} else {
		s.logf("the faults held %s up for %s, which caused %s", group, peak.Round(time.Second), claim)
	}
}

// senderKeptRestarting reports whether the sidecar that last sent a message about a group was restarted several times in a
// period. A resolution needs 30 s of uninterrupted observation, so each restart can delay it.
func (s *soak) senderKeptRestarting(group string, p period) bool {
	earlier := s.webhook.about(group, period{until: p.from})
	restarts := slices.DeleteFunc(s.faults.during(p.from, p.until), func(f fault) bool {
		isRestart := f.target == aSidecar && (f.verb == "kill" || f.verb == "wipe")
		return !isRestart || len(earlier) == 0 || earlier[len(earlier)-1].sender != fmt.Sprint("/sidecar-", f.id)
	})
	return len(restarts) > 2
}

// wasWipedAfter reports whether a message's sender lost its store within the 5 s in which no peer knows of the message.
func (s *soak) wasWipedAfter(n notification) bool {
	return slices.ContainsFunc(s.faults.during(n.at, n.at.Add(5*time.Second)), func(f fault) bool {
		return f.verb == "wipe" && n.sender == fmt.Sprint("/sidecar-", f.id) && f.began.After(n.at)
	})
}

// checkOutage returns the outage's row of the table.
func (s *soak) checkOutage(v *service, o outage, incidents []api.Incident, messages []notification) string {
	name, counts, story, pagedAfter := v.group+" at "+clock(o.from), map[string]int{}, "", time.Duration(0)
	for i, n := range messages {
		if i > 0 && n.Status == messages[i-1].Status && s.wasWipedAfter(messages[i-1]) {
			s.logf("%s: a %s message was repeated, because its sender was wiped before a peer could copy it", name, n.Status)
			continue
		}
		if counts[n.Status]++; n.Status == "resolved" {
			assert.True(s.t, n.at.After(o.until), "%s was resolved before its repair", name)
		} else if pagedAfter == 0 {
			pagedAfter = n.at.Sub(o.from).Round(time.Second)
		}
		assert.Equal(s.t, messages[0].ID, n.ID, name)
	}
	if lead := s.webhook.firingFor(v.group, o.period); len(messages) == 0 && lead != nil {
		s.logf("%s shared the alert of %s", name, lead.Group)
		pagedAfter = lead.at.Sub(o.from).Round(time.Second)
	} else {
		assert.Equal(s.t, map[string]int{"firing": 1, "resolved": 1}, counts, name)
	}
	if assert.Len(s.t, incidents, 1, name) {
		i := &incidents[0]
		story = i.Finding.Kind
		stories := []string{"noConsumers"}
		if v.hangs {
			stories = []string{"stuck"}
		} else if o.keptMember {
			stories = append(stories, "stuck")
		}
		assert.Contains(s.t, stories, story, name)
		// The faults may have delayed the last commit, or the next message. Their rack changes can also cause a rebalance storm,
		// and their frozen brokers repeated timeouts. Both share the incident, whose story must not count them as part of the outage.
		first := i.Phases[0].Kind
		beganAsChurn := first == "rebalanceStorm" || first == "memberTimeouts" && s.sessionExpiredAt(v.group, timeOf(i.Start))
		if beganAsChurn && timeOf(i.Start).Before(o.from.Add(-time.Minute)) {
			assert.Contains(s.t, describe.Story(i), "during an incident of", name)
			assert.True(s.t, slices.ContainsFunc(i.Phases, func(p api.IncidentPhase) bool {
				return p.Kind == story && timeOf(p.At).After(o.from) && timeOf(p.At).Sub(o.from) <= pagedAfter+time.Second
			}), "%s has a phase that began between the fault and the notification", name)
		} else {
			assert.WithinDuration(s.t, o.from, timeOf(i.Start), time.Minute, "the start of %s, with the phases %+v", name, i.Phases)
		}
		assert.True(s.t, i.HasEnded() && timeOf(*i.End).After(o.until), "the end of %s", name)
	}
	return fmt.Sprintf("%s\t%s\t%d\t%s\t%d\t%d\t%s", v.group, clock(o.from), len(incidents), story, counts["firing"], counts["resolved"], pagedAfter)
}
