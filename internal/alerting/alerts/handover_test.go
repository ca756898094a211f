package alerts

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"regexp"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/alerting/notify"
	"github.com/kraftside/kraftside/internal/config/grouprules"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/lagtest"
	"github.com/kraftside/kraftside/web/api"
)

// pair is the sidecars of brokers 1 and 2, which both follow the world's groups. They share no incidents, which is the worst case.
type pair struct {
	*world
	sidecars map[kafka.NodeID]*testSidecar
	owner    kafka.NodeID
	reader   *lagtest.Reader

	mu           sync.Mutex
	status       int // of the webhook's responses
	received     []string
	lastText     string // the summary and the remedy
	lastEvidence string
}

type testSidecar struct {
	rules     Rules
	notifier  *notify.Notifier
	notices   Notices
	incidents incident.Log
	isDown    bool
}

func simulatePair(t *testing.T, test func(*pair)) {
	simulate(t, func(w *world) {
		p := &pair{world: w, sidecars: make(map[kafka.NodeID]*testSidecar), owner: 1, status: http.StatusOK}
		w.rules.Config.Webhook.URL = "http://webhook.test"
		w.metadata(`RegisterBrokerRecord {"brokerId":2,"brokerEpoch":2,"fenced":false}`,
			`PartitionChangeRecord {"topicId":"$9","partitionId":0,"replicas":[1,2],"isr":[1,2]}`)
		w.Topic("orders", 10)
		p.reader = w.Reader("g", "orders", 100)
		p.start(1)
		p.start(2)
		p.run(6 * time.Minute)
		test(p)
	})
}

// start starts a sidecar with an empty store.
func (p *pair) start(id kafka.NodeID) {
	s := &testSidecar{rules: *p.rules}
	s.notifier = notify.New(notify.Options{Config: p.rules.Config, Log: slog.New(slog.DiscardHandler), Count: func(string, string, int) {}, Transport: p})
	s.rules.Sender, s.rules.PeerRecords = s.notifier, func(context.Context) map[kafka.NodeID][]byte {
		if peer := p.sidecars[3-id]; !peer.isDown {
			encoded, err := json.Marshal(peer.notifier.Records())
			require.NoError(p.t, err)
			return map[kafka.NodeID][]byte{3 - id: encoded}
		}
		return nil
	}
	s.rules.Diagnosis = func(context.Context, string) (*api.Diagnosis, error) { return nil, context.DeadlineExceeded }
	for _, send := range s.notifier.Senders() {
		go send(p.t.Context())
	}
	p.sidecars[id] = s
}

func (p *pair) RoundTrip(r *http.Request) (*http.Response, error) {
	var m struct{ Status, Kind, CurrentKind, Summary, Evidence, Remedy string }
	err := json.NewDecoder(r.Body).Decode(&m)
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.status == http.StatusOK {
		p.received = append(p.received, m.Status+" "+m.Kind+" as "+m.CurrentKind)
		p.lastText, p.lastEvidence = m.Summary+" "+m.Remedy, m.Evidence
	}
	return &http.Response{StatusCode: p.status, Body: http.NoBody}, err
}

func (p *pair) respondWith(status int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.status = status
}

func (p *pair) elect(id kafka.NodeID) {
	p.owner = id
	p.metadata(fmt.Sprintf(`PartitionChangeRecord {"topicId":"$9","partitionId":0,"leader":%d}`, id))
}

func (p *pair) run(d time.Duration) {
	for range d / (5 * time.Second) {
		p.Run(5 * time.Second)
		p.Wait(time.Since(p.Now()))
		for id := kafka.NodeID(1); id <= 2; id++ {
			if s := p.sidecars[id]; !s.isDown {
				v := *p.View()
				v.Scope, v.NodeID, v.Incidents = pipeline.Local, id, &s.incidents
				own := &v
				if id != p.owner {
					own = v.Ceding(map[int32]kafka.NodeID{0: p.owner})
				}
				o := s.rules.Observe(p.t.Context(), own, "prod", time.Now())
				s.notifier.Update(o.Active, func(a *notify.Alert) notify.Status { return o.Status(p.t.Context(), a) })
				synctest.Wait()
				o.Publish(&s.notices)
			}
		}
	}
}

func TestAlertFollowsItsGroup(t *testing.T) {
	for name, during := range map[string]func(*pair){
		"the coordinator moves":           func(p *pair) { p.elect(2) },
		"it moves and returns":            func(p *pair) { p.elect(2); p.run(time.Minute); p.elect(1) },
		"the sender dies with its broker": func(p *pair) { p.sidecars[1].isDown = true; p.elect(2) },
		"the sender loses its store":      func(p *pair) { p.start(1) },
		"the sender misses the recovery": func(p *pair) {
			p.sidecars[1].isDown = true
			p.elect(2)
			p.run(time.Minute)
			p.reader.Rate = 1000
			p.run(2 * time.Minute)
			p.sidecars[1].isDown = false
			p.elect(1)
		},
	} {
		t.Run(name, func(t *testing.T) {
			simulatePair(t, func(p *pair) {
				p.reader.Rate = 0
				p.run(5 * time.Minute)
				require.Equal(t, []string{"firing stuck as stuck"}, p.received)
				during(p)
				p.run(5 * time.Minute)
				p.reader.Rate = 1000
				p.run(10 * time.Minute)
				require.Equal(t, []string{"firing stuck as stuck", "resolved stuck as stuck"}, p.received)

				p.reader.Rate = 0
				p.run(5 * time.Minute)
				require.Len(t, p.received, 3, "the next outage pages again")
			})
		})
	}
}

func TestUndeliveredAlertIsHandedOver(t *testing.T) {
	for failsFor := 30 * time.Second; failsFor <= 90*time.Second; failsFor += 10 * time.Second {
		simulatePair(t, func(p *pair) {
			p.reader.Rate, p.status = 0, http.StatusBadGateway
			p.run(5 * time.Minute)
			p.elect(2)
			p.run(failsFor)
			p.respondWith(http.StatusOK)
			p.reader.Rate = 1000
			p.run(5 * time.Minute)
			require.Equal(t, []string{"firing stuck as stuck", "resolved stuck as stuck"}, p.received, failsFor)
		})
	}
}

func TestReplayPagesOnce(t *testing.T) {
	simulatePair(t, func(p *pair) {
		p.run(30 * time.Minute)
		p.reader.GoTo(0)
		p.reader.Rate = 40
		p.run(4 * time.Minute)
		require.Regexp(t, `has repeated at least \d+ messages, and up to \d+ more can still be prevented.*restore the earlier offsets.*kraftside explain g`, p.lastText)
		p.run(30 * time.Minute)
		require.Equal(t, []string{"firing offsetsRewound as offsetsRewound", "resolved offsetsRewound as offsetsRewound"}, p.received)
		require.NotRegexp(t, "prevented|restore", p.lastText, "the command would start another replay")
	})
}

func TestLossIsNotHeldForAnOutage(t *testing.T) {
	simulatePair(t, func(p *pair) {
		p.reader.Rate = 0
		p.run(time.Minute)
		p.Logs["orders"].Start = p.reader.Committed + 100
		p.run(30 * time.Second)
		p.metadata(`ConfigRecord {"resourceType":2,"resourceName":"orders","name":"min.insync.replicas","value":"2"}`,
			`PartitionChangeRecord {"topicId":"$10","partitionId":0,"replicas":[1,2]}`)
		p.reports = false
		p.run(5 * time.Minute)
		require.Equal(t, []string{"firing messagesLost as messagesLost"}, p.received)
		require.Equal(t, api.NotificationHeld, p.sidecars[1].notices.Of("g", "stuck").State)
	})
}

func TestResolutionRepeatsTheStory(t *testing.T) {
	simulatePair(t, func(p *pair) {
		p.groupRules = grouprules.New([]grouprules.Rule{{Match: regexp.MustCompile("^g$"), MaxLag: new(time.Minute)}})
		position := p.reader.Committed
		p.reader.Leave()
		p.run(6 * time.Minute)
		replacement := p.Reader("g", "orders", 0)
		replacement.GoTo(position)
		p.run(10 * time.Second)
		replacement.Rate = 1000
		p.run(5 * time.Minute)
		require.Equal(t, []string{"firing noConsumers as noConsumers", "resolved noConsumers as noConsumers"}, p.received)
	})
}

func TestSilenceIsExplained(t *testing.T) {
	simulatePair(t, func(p *pair) {
		stateAfter := func(d time.Duration) string {
			p.run(d)
			return p.sidecars[1].notices.Of("g", "stuck").State
		}
		p.reader.Rate, p.status = 0, http.StatusBadGateway
		require.Equal(t, api.NotificationWaiting, stateAfter(130*time.Second))
		require.Contains(t, p.sidecars[1].notices.Of("g", "stuck").Summary, "due in about 1 min")
		p.rules.Config.Exclude = "^g$"
		require.Equal(t, api.NotificationIgnored, stateAfter(5*time.Second))
		p.rules.Config.Exclude = ""
		require.Equal(t, api.NotificationFailing, stateAfter(2*time.Minute))
		p.respondWith(http.StatusOK)
		require.Equal(t, api.NotificationSent, stateAfter(2*time.Minute))

		p.reader.Rate = 1000
		p.run(5 * time.Minute)
		p.metadata(`BrokerRegistrationChangeRecord {"brokerId":2,"brokerEpoch":2,"fenced":1}`)
		p.reader.Rate = 0
		p.run(time.Minute)
		p.metadata(`BrokerRegistrationChangeRecord {"brokerId":2,"brokerEpoch":2,"fenced":-1}`)
		require.Equal(t, api.NotificationHeld, stateAfter(80*time.Second))
	})
}
