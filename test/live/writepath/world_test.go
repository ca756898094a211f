//go:build e2e && linux

package writepath

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/proxy"
	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/test/harness/testbed"
	"github.com/kraftside/kraftside/web/api"
)

// faulty is the broker that has a proxy at its advertised address, and a disk of its own.
const faulty = 2

// These are the access levels.
const (
	withDirs  = "directories"
	withFetch = "fetch"
	withPolls = "polls"
)

type world struct {
	*testbed.Cluster
	disk    *disk
	network *proxy.Proxy
	// observers holds one instance per access level. The sidecar among them belongs to a healthy broker.
	observers map[string]*testbed.Sidecar
	sidecars  map[int32]*testbed.Sidecar
}

func startWorld(t *testing.T) *world {
	w := &world{disk: mountDisk(t), network: proxy.New(t)}
	w.network.Latency = time.Nanosecond
	var listening sync.Once
	w.Cluster = testbed.Start(t, realkafka.Config{
		Controllers: 1, Brokers: 3,
		Properties: map[string]string{ // Kafka's defaults, and the usual min.insync.replicas
			"broker.session.timeout.ms": "9000", "broker.heartbeat.interval.ms": "2000", "replica.lag.time.max.ms": "30000",
			"num.network.threads": "3", "num.io.threads": "8", "min.insync.replicas": "2",
		},
		EditBroker: func(id int32, p map[string]string) {
			if id != faulty {
				return
			}
			name, address, _ := strings.Cut(p["listeners"], "://")
			advertised := "127.0.0.102" + address[strings.LastIndex(address, ":"):]
			listening.Do(func() { w.network.TCP(advertised, address) })
			p["advertised.listeners"], p["log.dirs"] = name+"://"+advertised, w.disk.logDir()
		},
	})
	w.sidecars = w.StartSidecars(t, t.TempDir(), func(id int32, s *testbed.Sidecar) {
		dir := w.LogDir(id)
		if id == faulty {
			dir = w.disk.logDir()
		}
		s.Flags = append(s.Flags, "--metadata.dir", filepath.Join(dir, "__cluster_metadata-0"), "--offsets.dirs", dir)
	})
	bootstrap := "--bootstrap-server=" + strings.Join(w.Bootstrap(), ",")
	w.observers = map[string]*testbed.Sidecar{
		withDirs:  w.sidecars[1],
		withFetch: testbed.StartSidecar(t, bootstrap, "--metadata.controllers", w.ControllerBootstrap()[0]),
		withPolls: testbed.StartSidecar(t, bootstrap, "--metadata.source=poll", "--offsets.source=poll"),
	}
	return w
}

func (w *world) createTopic(t *testing.T, name string, partitions int32, replicas int16, configs map[string]*string) {
	_, err := w.Admin().CreateTopic(await.Context(t), partitions, replicas, configs, name)
	require.NoError(t, err)
}

// problems returns the warnings and critical findings that an instance has about the cluster, its brokers and its topics.
func problems(s *testbed.Sidecar) ([]api.Finding, error) {
	d, err := testbed.Query[api.SubjectDiagnosis](s, "/v1/diagnosis")
	return slices.DeleteFunc(d.Diagnosis.Findings, func(f api.Finding) bool { return f.Severity == "info" }), err
}

func isLoss(f api.Finding) bool { return f.Kind == "writesLost" }

func isAboutWrites(f api.Finding) bool { return strings.HasPrefix(f.Kind, "writes") }

// watch calls visit with the problems of each access level every 2 s, until that reports true or the time has passed.
func (w *world) watch(t *testing.T, limit time.Duration, visit func(level string, all []api.Finding) (isDone bool)) {
	left := slices.Sorted(maps.Keys(w.observers))
	for began := time.Now(); len(left) > 0 && time.Since(began) < limit; <-time.After(2 * time.Second) {
		left = slices.DeleteFunc(left, func(level string) bool {
			all, err := problems(w.observers[level])
			if err != nil {
				t.Log(level, err)
			}
			return err == nil && visit(level, all)
		})
	}
}

// awaitCalm waits until no instance reports a current problem, and gives the leaderships back.
func (w *world) awaitCalm(t *testing.T) {
	began := time.Now()
	for level, s := range w.observers {
		await.Until(t, level+" has no problem", func() error {
			all, err := problems(s)
			if all = slices.DeleteFunc(all, isLoss); err == nil && len(all) > 0 {
				err = fmt.Errorf("%s: %s", all[0].Kind, all[0].Summary)
				<-time.After(time.Second)
			}
			return err
		})
	}
	w.electPreferred(t)
	t.Logf("calm after %.0f s", time.Since(began).Seconds())
}

func (w *world) electPreferred(t *testing.T) {
	_, err := w.Admin().ElectLeaders(await.Context(t), kadm.ElectPreferredReplica, nil)
	require.NoError(t, err)
}

// show logs the answer that a user gets.
func (w *world) show(t *testing.T, level string, args ...string) string {
	out, _ := w.observers[level].Text(t, args...) // a problem may set the exit code
	t.Logf("%s, %s:\n%s", level, strings.Join(args, " "), out)
	return strings.Join(strings.Fields(out), " ")
}
