package contact

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/collect/schedule"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/kafkaclient"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/webtest"
)

// world has brokers 1 to 3, each with the listeners INTERNAL and EXTERNAL.
type world struct {
	*webtest.Cluster
	registry *readings.Registry

	mu          sync.Mutex
	states      map[string]readings.State // by address; the default is Responds
	certificate readings.Validity
	hasNoQuorum bool
	probes      map[string]int
	requests    int
	questions   int
}

func internalAddress(id kafka.NodeID) string { return fmt.Sprintf("kafka-%d:9091", id) }

func simulate(t *testing.T, local kafka.NodeID, mayProbe bool, test func(*world)) {
	synctest.Test(t, func(t *testing.T) {
		<-time.After(time.Until(time.Unix(1_700_000_000, 0))) // the time at which the cluster's clock starts
		w := &world{registry: readings.NewRegistry(local), states: make(map[string]readings.State), probes: make(map[string]int)}
		w.Cluster = webtest.New(t, pipeline.Options{Scope: pipeline.All, NodeID: kafka.NoNode, Readings: w.registry})
		for id := range kafka.NodeID(3) {
			w.register(id+1, 1, 9092)
		}
		w.MetadataProgress(metadatalog.Progress{})
		c := Config{
			View: w.View, Readings: w.registry, Local: local, Offset: w.offset, Quorum: w.quorum, IsHurried: func() bool { return false },
			Bootstrap: []string{"kafka-1:9092", "gone:9092", "bootstrap:9092"},
			Brokers:   Network{LastAttempt: func(string) kafkaclient.Attempt { return kafkaclient.Attempt{} }},
		}
		if mayProbe {
			c.Brokers.Probe = w.probe
		}
		ctx, cancel := context.WithCancel(t.Context())
		var running sync.WaitGroup
		running.Go(func() { new(schedule.Scheduler).Run(ctx, New(c).Measurement()) })
		defer running.Wait()
		defer cancel()
		pass(time.Minute)
		test(w)
	})
}

func pass(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}

func (w *world) register(id kafka.NodeID, incarnation, externalPort int) {
	w.Metadata(fmt.Sprintf(`RegisterBrokerRecord {"brokerId":%d,"brokerEpoch":1,"incarnationId":"$%d","fenced":false,"endPoints":[`+
		`{"name":"EXTERNAL","host":"kafka-%[1]d","port":%[3]d,"securityProtocol":1},{"name":"INTERNAL","host":"kafka-%[1]d","port":9091}]}`,
		id, incarnation, externalPort))
}

func (w *world) change(f func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f()
}

func (w *world) probe(_ context.Context, address string, usesTLS bool) kafkaclient.Attempt {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.probes[address]++
	a := kafkaclient.Attempt{At: time.Now(), State: w.states[address]}
	if a.State == "" {
		a.State = readings.Responds
		if usesTLS {
			a.Certificate = w.certificate
		}
	}
	return a
}

func (w *world) offset(_ context.Context, id kafka.NodeID) (kafka.Offset, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch w.requests++; {
	case w.states[internalAddress(id)] != "":
		return 0, errors.New("no response")
	case w.hasNoQuorum:
		return 100, nil
	}
	return kafka.Offset(time.Now().Unix()), nil
}

func (w *world) quorum(context.Context, kafka.NodeID) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.questions++
	return kerr.RequestTimedOut
}

func (w *world) own(id kafka.NodeID) readings.Node {
	return w.registry.Reports(0)[0].Nodes[id-1]
}

func (w *world) goBlind() { w.MetadataProgress(metadatalog.Progress{SilentSince: time.Now()}) }

func (w *world) stop(id kafka.NodeID, state readings.State) {
	w.change(func() { w.states[internalAddress(id)], w.states[fmt.Sprintf("kafka-%d:9092", id)] = state, state })
}

func (w *world) fence(id kafka.NodeID) {
	w.Metadata(fmt.Sprintf(`BrokerRegistrationChangeRecord {"brokerId":%d,"brokerEpoch":1,"fenced":1}`, id))
	w.MetadataProgress(metadatalog.Progress{})
}

func TestHealthyClusterIsProbedHourly(t *testing.T) {
	simulate(t, 2, true, func(w *world) {
		pass(10 * time.Hour)
		assert.Equal(t, map[string]int{"kafka-2:9091": 11, "kafka-2:9092": 11}, w.probes, "a sidecar probes only its own broker")
		assert.Zero(t, w.requests+w.questions)
		assert.Nil(t, w.own(2).Contact)
		assert.True(t, w.own(2).SeesQuorum)
	})
}

func TestFencedBrokerIsCheckedWithBackoff(t *testing.T) {
	simulate(t, kafka.NoNode, true, func(w *world) {
		w.stop(3, readings.Hangs)
		w.fence(3)
		pass(20 * time.Second)
		w.stop(3, readings.Unreachable) // its accept queue is full
		pass(2 * time.Hour)
		c := w.own(3).Contact
		require.True(t, c.Fails())
		assert.Equal(t, readings.Hangs, c.State)
		assert.Less(t, w.probes["kafka-3:9091"]+w.probes["kafka-3:9092"], 15+4*60+60)
		assert.Nil(t, w.own(1).Contact)
	})
}

func TestProbesCanBeTurnedOff(t *testing.T) {
	simulate(t, kafka.NoNode, false, func(w *world) {
		w.hasNoQuorum = true
		w.stop(3, readings.Refuses)
		w.goBlind()
		pass(time.Minute)
		assert.Nil(t, w.own(3).Contact, "a failed request may be kraftside's own fault")
		assert.NotZero(t, w.own(1).Contact.StillSince)
	})
}

func TestLostQuorum(t *testing.T) {
	simulate(t, kafka.NoNode, true, func(w *world) {
		w.change(func() { w.hasNoQuorum = true })
		w.goBlind()
		pass(10 * time.Minute)
		var states []readings.State
		for id := range kafka.NodeID(3) {
			c := w.own(id + 1).Contact
			assert.Greater(t, c.At-c.StillSince, (9 * time.Minute).Milliseconds())
			states = append(states, c.Quorum)
		}
		assert.Contains(t, states, readings.Hangs)
		assert.LessOrEqual(t, w.questions, 30, "one broker is asked at most every 20 s")

		w.change(func() { w.hasNoQuorum = false })
		pass(slowInterval + roundInterval)
		assert.True(t, w.own(1).Contact.Advances)
		w.MetadataProgress(metadatalog.Progress{})
		pass(roundInterval)
		assert.Nil(t, w.own(1).Contact)
	})
}

// writeLog appends a record to the metadata log at each interval.
func (w *world) writeLog(interval time.Duration, records int) {
	for range records {
		pass(interval)
		w.Metadata(`NoOpRecord {}`)
		w.MetadataProgress(metadatalog.Progress{})
	}
}

func TestNodesAreCheckedBeforeTheMetadataIsOutdated(t *testing.T) {
	simulate(t, 1, true, func(w *world) {
		w.writeLog(time.Second, 32)
		require.True(t, w.own(1).SeesQuorum)
		w.change(func() { w.hasNoQuorum = true })
		pass(3 * roundInterval)
		own := w.own(1)
		assert.False(t, own.SeesQuorum)
		assert.NotZero(t, own.Contact.StillSince)
		assert.Equal(t, readings.Hangs, own.Contact.Quorum)
		w.change(func() { assert.Equal(t, 1, w.questions) })

		pass(maxLogStop)
		assert.True(t, w.own(1).SeesQuorum, "the log is still current, so it is idle")
		assert.Nil(t, w.own(1).Contact)
	})
}

func TestFailoverOrIdleLogCausesNoCheck(t *testing.T) {
	simulate(t, 1, true, func(w *world) {
		for range 10 {
			w.writeLog(time.Second, 32)
			w.writeLog(4*time.Second, 1)
		}
		w.change(func() { assert.Zero(t, w.requests+w.questions, "failovers") })

		w.writeLog(time.Minute, 1)
		w.change(func() { w.requests, w.questions = 0, 0 })
		w.writeLog(time.Minute, 10)
		w.change(func() { assert.Zero(t, w.requests+w.questions, "an idle log") })
	})
}

func TestFailedRequestDoesNotConfirmTheQuorum(t *testing.T) {
	q, n := &quorum{sentinel: 1}, &node{id: 1, contact: readings.Contact{State: readings.Responds}}
	q.takeProgress(n, true, time.Now())
	assert.False(t, q.isConfirmed)
	assert.True(t, q.isStalled, "the other brokers must be checked")
}

func TestOneShotQueryAwaitsTheControllersResponse(t *testing.T) {
	now := time.Now()
	q := &quorum{began: now}
	q.asking(now)
	assert.False(t, q.isSettled(now.Add(settleTime)))
}

func TestSidecarLeavesABrokerToItsOwnSidecar(t *testing.T) {
	simulate(t, 1, true, func(w *world) {
		w.stop(2, readings.Refuses)
		w.stop(3, readings.Refuses)
		w.registry.Learn([]readings.Report{{Observer: 2, Nodes: []readings.Node{{ID: 2, SeesQuorum: true}}}}, time.Now().UnixMilli())
		w.fence(2)
		w.fence(3)
		pass(15 * time.Second)
		assert.Nil(t, w.own(2).Contact)
		assert.Equal(t, readings.Refuses, w.own(3).Contact.State)
		assert.False(t, w.own(3).Contact.Fails(), "that address has never worked from here")
		pass(15 * time.Second)
		assert.NotNil(t, w.own(2).Contact, "its sidecar has stopped reporting")
	})
}

func TestChangedListener(t *testing.T) {
	simulate(t, 1, true, func(w *world) {
		w.change(func() { w.states["kafka-1:9999"] = readings.Refuses })
		w.register(1, 2, 9999)
		w.MetadataProgress(metadatalog.Progress{})
		pass(2 * roundInterval)
		l := w.own(1).Listeners[0]
		assert.Equal(t, []any{"kafka-1:9999", readings.Refuses, true}, []any{l.Address, l.State, l.ReplacesWorking})
	})
}

func TestRenewedCertificateIsNoticed(t *testing.T) {
	simulate(t, 1, true, func(w *world) {
		now := time.Now()
		w.change(func() {
			w.certificate = readings.Validity{NotBefore: now.AddDate(-1, 0, 0).UnixMilli(), NotAfter: now.AddDate(0, 0, 2).UnixMilli()}
		})
		pass(listenerInterval)
		renewed := readings.Validity{NotBefore: now.UnixMilli(), NotAfter: now.AddDate(1, 0, 0).UnixMilli()}
		w.change(func() { w.certificate = renewed })
		pass(renewalInterval + roundInterval)
		assert.Equal(t, renewed, w.own(1).Listeners[0].Certificate)
	})
}

func TestFailedProxyIsDistinguishedFromDeadBrokers(t *testing.T) {
	simulate(t, kafka.NoNode, true, func(w *world) {
		for id := range kafka.NodeID(3) {
			w.stop(id+1, readings.Refuses)
		}
		w.change(func() { w.states["gone:9092"] = readings.Refuses })
		w.goBlind()
		pass(30 * time.Second)
		assert.Equal(t, "bootstrap:9092", w.own(1).Contact.Bootstrap)
		assert.Empty(t, w.own(1).Contact.OtherListener)

		w.change(func() { w.states["bootstrap:9092"] = readings.Accepts })
		pass(roundInterval)
		assert.Empty(t, w.own(1).Contact.Bootstrap, "only a Kafka response counts")

		w.change(func() { w.states[internalAddress(1)] = readings.Responds }) // requests to the broker still fail
		pass(roundInterval)
		assert.Equal(t, internalAddress(1), w.own(1).Contact.OtherListener)
	})
}

func TestBrokersAreCheckedWhileNoGroupCanBeRead(t *testing.T) {
	simulate(t, kafka.NoNode, true, func(w *world) {
		w.stop(1, readings.Closes)
		w.Assigned(offsetslog.Assignment{Problem: &offsetslog.Problem{Kind: offsetslog.Unreachable, Err: io.EOF, Since: time.Now()}})
		pass(2 * roundInterval)
		assert.True(t, w.own(1).Contact.Fails())
		assert.NotZero(t, w.own(1).Contact.InLogSince)
	})
}

func TestRegularConnectionsBehindAProxy(t *testing.T) {
	at := time.Now()
	attempt := kafkaclient.Attempt{At: at, State: readings.Accepts, Certificate: readings.Validity{NotAfter: 1}}
	network := Network{LastAttempt: func(string) kafkaclient.Attempt { return attempt }}
	n, plaintext := new(node), []image.EndPoint{{Name: "EXTERNAL", Host: "proxy", Port: 9092}}
	n.register(plaintext, kafka.UUID{}, false, true)
	n.takeAttempts(network)
	n.register(plaintext, kafka.UUID{}, false, true)
	l := n.listeners[0]
	assert.True(t, l.usesTLS, "the proxy terminates TLS")

	l.takeProbe(kafkaclient.Attempt{At: at.Add(time.Second), State: readings.Closes}, false)
	attempt.At = at.Add(2 * time.Second)
	n.takeAttempts(network)
	assert.Equal(t, readings.Closes, l.State, "the proxy accepts connections for a dead broker too")
}

func TestOpaqueListenerIsReplacedByAnother(t *testing.T) {
	simulate(t, kafka.NoNode, true, func(w *world) {
		w.change(func() { w.states["kafka-3:9092"] = readings.Accepts })
		w.fence(3)
		pass(3 * roundInterval)
		c := w.own(3).Contact
		assert.Equal(t, []any{internalAddress(3), readings.Responds}, []any{c.Address, c.State})
	})
}
