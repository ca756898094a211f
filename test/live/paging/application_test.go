//go:build e2e && linux

package paging

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/groupmember"
)

// A message with one of these values breaks its consumer until the application is fixed.
const (
	crashes = "crashes"
	hangs   = "hangs"
)

// firstBackoff is the delay before Kubernetes restarts a crashed container. It doubles with each crash.
const firstBackoff = 10 * time.Second

// application is the running group of a service. Its members are franz-go clients with the classic protocol and default
// timeouts, which commit the messages that they have processed every 5 s.
type application struct {
	service
	cluster  *cluster
	attempts atomic.Int32 // the number of crashes
	fixed    chan struct{}

	t    *testing.T // the pods run until this test ends
	pods sync.WaitGroup
	// stops holds a function for each running pod that stops it gracefully, oldest first.
	stops   []func()
	started int // the number of pods that were ever started
}

func startApplication(t *testing.T, c *cluster, s service) *application {
	a := &application{service: s, cluster: c, fixed: make(chan struct{}), t: t}
	t.Cleanup(a.pods.Wait)
	for range s.replicas {
		a.addMember(t)
	}
	return a
}

// addMember starts a pod, which outlives t.
func (a *application) addMember(t *testing.T) {
	a.started++
	clientID := fmt.Sprintf("%s-%d", a.group, a.started)
	stop := make(chan struct{})
	a.stops = append(a.stops, func() { close(stop) })
	member, crashed, err := a.startMember(clientID)
	require.NoError(t, err)
	a.pods.Go(func() {
		for backoff := firstBackoff; ; backoff *= 2 {
			select {
			case <-stop:
				member.Close()
				return
			case <-a.t.Context().Done(): // leaving would wait for a coordinator that may be down
			case <-crashed:
			}
			member.Kill()
			member.Close()
			select {
			case <-time.After(backoff):
			case <-a.fixed: // a new release starts without a backoff
			case <-a.t.Context().Done():
			}
			if a.t.Context().Err() != nil {
				return
			}
			member, crashed, err = a.startMember(clientID)
			if !assert.NoError(a.t, err) {
				return
			}
		}
	})
}

func (a *application) removeOldestMember() {
	a.stops[0]()
	a.stops = a.stops[1:]
}

// startMember returns a new member, and a channel that is closed when the member crashes. The caller must then kill it, so
// that it stays in its group until its session expires.
func (a *application) startMember(clientID string) (*groupmember.Member, <-chan struct{}, error) {
	crashed := make(chan struct{})
	handle := func(ctx context.Context, client *kgo.Client, r *kgo.Record) {
		switch value := string(r.Value); {
		case value == crashes && !a.isFixed():
			a.attempts.Add(1)
			close(crashed)
			<-ctx.Done()
		case value == hangs:
			select {
			case <-a.fixed:
			case <-ctx.Done():
			}
		}
		if ctx.Err() == nil {
			client.MarkCommitRecords(r)
		}
	}
	options := append(a.cluster.clientOptions(a.group), kgo.ClientID(clientID), kgo.ConsumerGroup(a.group),
		kgo.ConsumeTopics(a.topic), kgo.AutoCommitMarks(), kgo.WithHooks(fetchPacer{}))
	member, err := groupmember.Start(handle, options...)
	return member, crashed, err
}

// fetchPacer limits a member to ten fetches per second and broker. franz-go repeats a denied fetch without a backoff, which
// would take the CPU from Kafka.
type fetchPacer struct{}

func (fetchPacer) OnBrokerRead(_ kgo.BrokerMetadata, key int16, _ int, _, _ time.Duration, _ error) {
	if kmsg.Key(key) == kmsg.Fetch {
		time.Sleep(100 * time.Millisecond)
	}
}

// send writes a message to the first partition of the application's topic.
func (a *application) send(t *testing.T, value string) {
	record := &kgo.Record{Topic: a.topic, Value: []byte(value)}
	require.NoError(t, a.cluster.client.ProduceSync(await.Context(t), record).FirstErr())
}

// fix lets the members process every message. Call it at most once.
func (a *application) fix() { close(a.fixed) }

func (a *application) isFixed() bool {
	select {
	case <-a.fixed:
		return true
	default:
		return false
	}
}
