//go:build e2e && unix

package access

import (
	"context"
	"crypto/rand"
	"fmt"
	mathrand "math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/kraftside/kraftside/test/harness/jvm"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

// load is what a producer sends: rate messages per second of size random bytes, with that many distinct keys. Zero keys means keyless.
type load struct{ rate, size, keys int }

// library runs named producers with one client library's default settings. A producer authenticates as the user that is named after
// its topic.
type library interface {
	// send starts a producer, or changes its load.
	send(t *testing.T, name, topic string, l load)
	stop(t *testing.T, name string)
}

var libraryNames = []string{"java", "librdkafka", "franz"}

func (w *world) startLibraries(t *testing.T, logDir string) map[string]library {
	bootstrap, ca := w.SecuredBootstrap()[0], filepath.Join(w.dir, "ca.pem")
	options := []string{"-Xmx384m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"}
	java, err := jvm.StartProcess(t.Context(), jvm.Newest, "SteadyProducers", filepath.Join(logDir, "java.log"), options, bootstrap, ca)
	require.NoError(t, err)
	packages, err := realkafka.Librdkafka(t.Context())
	require.NoError(t, err)
	cmd := exec.CommandContext(t.Context(), "python3", "testdata/steady_producers.py", bootstrap, ca)
	cmd.Env = append(os.Environ(), "PYTHONPATH="+packages)
	jvm.DieWithParent(cmd)
	python, err := jvm.Converse(cmd, "librdkafka", filepath.Join(logDir, "librdkafka.log"))
	require.NoError(t, err)
	franz := &franzProducers{world: w, loads: make(map[string]*atomic.Pointer[load])}
	t.Cleanup(franz.running.Wait)
	return map[string]library{"java": childProducers{java}, "librdkafka": childProducers{python}, "franz": franz}
}

// childProducers is a program that executes the commands of SteadyProducers.java.
type childProducers struct{ *jvm.Process }

func (p childProducers) send(t *testing.T, name, topic string, l load) {
	_, err := p.Ask("send", name, topic, fmt.Sprint(l.rate, l.size, l.keys))
	require.NoError(t, err)
}

func (p childProducers) stop(t *testing.T, name string) {
	_, err := p.Ask("stop", name)
	require.NoError(t, err)
}

type franzProducers struct {
	world   *world
	loads   map[string]*atomic.Pointer[load] // a nil load stops the producer
	running sync.WaitGroup
}

func (p *franzProducers) send(t *testing.T, name, topic string, l load) {
	if current := p.loads[name]; current != nil {
		current.Store(&l)
		return
	}
	config, err := p.world.TLS(topic)
	require.NoError(t, err)
	client, err := kgo.NewClient(kgo.SeedBrokers(p.world.SecuredBootstrap()...), kgo.ClientID(name), kgo.DefaultProduceTopic(topic),
		kgo.DialTLSConfig(config), kgo.SASL(scram.Auth{User: topic, Pass: "secret"}.AsSha256Mechanism()))
	require.NoError(t, err)
	current := new(atomic.Pointer[load])
	current.Store(&l)
	p.loads[name] = current
	p.running.Go(func() { produce(t.Context(), client, current) })
}

func (p *franzProducers) stop(_ *testing.T, name string) {
	p.loads[name].Store(nil)
	delete(p.loads, name)
}

func produce(ctx context.Context, client *kgo.Client, current *atomic.Pointer[load]) {
	defer client.Close()
	for l := current.Load(); l != nil && ctx.Err() == nil; l = current.Load() {
		burst := max(1, l.rate/10)
		for range burst {
			record := &kgo.Record{Value: make([]byte, l.size)}
			_, _ = rand.Read(record.Value) // never fails
			if l.keys > 0 {
				record.Key = fmt.Appendf(nil, "key-%d", mathrand.IntN(l.keys))
			}
			client.Produce(ctx, record, nil)
		}
		<-time.After(time.Duration(burst) * time.Second / time.Duration(l.rate))
	}
}
