//go:build node

package node

import (
	"bytes"
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"text/template"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/internal/app/demo"
	"github.com/kraftside/kraftside/internal/app/demo/recording"
	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/podfaults"
	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/test/harness/recorder"
)

var record = flag.Bool("record", false, "replace the recordings that the demo and the gate replay")

const nodeAddress = "10.244.0.1"

// These are healthy periods before the faults. The first includes a run of the CronJob, and the second teaches the sidecar that a group
// is a service.
const briefly, established = 100 * time.Second, 330 * time.Second

// TestPods breaks the consumers of test/harness/podfaults, and checks explain --pods.
func TestPods(t *testing.T) {
	// kube-proxy marks a NodePort's packets for masquerading, but that happens only on the way to a pod, and this broker is on the node.
	must(t, "iptables", strings.Fields("-t nat -A INPUT -m mark --mark 0x4000/0x4000 -j SNAT --to-source "+nodeAddress)...)
	t.Run("faults", func(t *testing.T) {
		s := startShop(t, podfaults.All, briefly)
		s.play(t, "../../../internal/cli/command/testdata/pods.zip", 75*time.Second, 4*time.Minute, 7*time.Minute)
		t.Run("audit", checkAuditLog)
	})
	t.Run("demo", recordDemo)
	t.Run("scale", func(t *testing.T) {
		startShop(t, []podfaults.Case{{Group: "shipping", Replicas: 1, Message: "oom"}}, briefly).measure(t)
	})
}

// shop is a Kafka cluster on the node, and consumers in pods.
type shop struct {
	cases    []podfaults.Case
	cluster  *realkafka.Cluster
	api      *apiClient
	producer *kgo.Client
	recorder *recorder.Recorder
	// powerOff ends the spare node. It is nil if there is none.
	powerOff func()
	// lastCheck runs after the last snapshot, while the sidecar is still serving. It may be nil.
	lastCheck func(*testing.T)
}

// startShop starts one broker and the consumers, and lets them run for a while.
func startShop(t *testing.T, cases []podfaults.Case, healthy time.Duration) *shop {
	s := newShop(t, cases, realkafka.Config{
		Controllers: 1, Brokers: 1,
		Properties: map[string]string{
			"metadata.log.max.record.bytes.between.snapshots": "100000000", "group.initial.rebalance.delay.ms": "3000",
			"group.consumer.session.timeout.ms": "45000", "group.consumer.heartbeat.interval.ms": "5000",
			"broker.session.timeout.ms": "60000", // the node starves the broker while pods start
		},
		EditBroker: func(_ int32, p map[string]string) {
			p["listeners"] += ",PODS://" + nodeAddress + ":9092,EXTERNAL://" + nodeAddress + ":9094,MESH://" + nodeAddress + ":9096"
			p["advertised.listeners"] += ",PODS://" + nodeAddress + ":9092,EXTERNAL://" + nodeAddress + ":30092,MESH://127.0.0.1:9095"
			p["listener.security.protocol.map"] += ",PODS:PLAINTEXT,EXTERNAL:PLAINTEXT,MESH:PLAINTEXT"
		},
	})
	for _, c := range cases {
		_, err := s.cluster.Admin().CreateTopic(t.Context(), 2, 1, nil, c.Group)
		require.NoError(t, err)
	}
	s.start(t)
	time.Sleep(healthy)
	return s
}

// newShop starts Kafka, and begins to record it.
func newShop(t *testing.T, cases []podfaults.Case, config realkafka.Config) *shop {
	cluster := realkafka.Start(t, config)
	s := &shop{cases: cases, cluster: cluster, api: newAPIClient(t)}
	var err error
	s.recorder, err = recorder.Start(cluster)
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, s.recorder.Stop()) })
	s.producer, err = kgo.NewClient(kgo.SeedBrokers(cluster.Bootstrap()...), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	require.NoError(t, err)
	t.Cleanup(s.producer.Close)
	return s
}

// start starts the traffic and the consumers. Each topic must have two partitions.
func (s *shop) start(t *testing.T) {
	partition := int32(0)
	repeat(t, 2*time.Second, func() {
		partition = 1 - partition
		for _, c := range s.cases {
			s.producer.TryProduce(t.Context(), &kgo.Record{Topic: cmp.Or(c.Topic, c.Group), Partition: partition, Value: []byte("invoice")}, nil)
		}
	})
	s.deploy(t)
}

func (s *shop) deploy(t *testing.T) {
	var manifests bytes.Buffer
	require.NoError(t, template.Must(template.ParseFiles("testdata/consumers.yaml")).Execute(&manifests, s.cases))
	file := filepath.Join(stateDir, "consumers.yaml")
	require.NoError(t, os.WriteFile(file, manifests.Bytes(), 0o644))
	must(t, "kubectl", "delete", "-f", "testdata/shop.yaml", "--ignore-not-found", "--timeout", "5m")
	must(t, "kubectl", "create", "-f", "testdata/shop.yaml")
	must(t, "kubectl", "-n", podfaults.Namespace, "create", "-f", file)
	awaitRollouts := func() {
		must(t, "kubectl", "-n", podfaults.Namespace, "rollout", "status", "deploy", "--timeout", "5m")
	}
	awaitRollouts()
	for _, c := range s.cases {
		for _, command := range c.Before {
			s.run(t, &c, command)
		}
	}
	awaitRollouts()
}

// run executes a kubectl command of a case, or one of the commands that kubectl lacks.
func (s *shop) run(t *testing.T, c *podfaults.Case, command string) {
	kubectl := func(line string) string {
		return must(t, "kubectl", append([]string{"-n", podfaults.Namespace}, strings.Fields(line)...)...)
	}
	pod := ""
	if strings.Contains(command, "{pod}") {
		pod = kubectl("get pods -l app=" + c.Group + " -o jsonpath={.items[0].metadata.name}")
	}
	switch command {
	case "evict {pod}":
		_, err := s.api.do("/api/v1/namespaces/shop/pods/"+pod+"/eviction", `{"apiVersion":"policy/v1","kind":"Eviction","metadata":{"name":"`+pod+`"}}`)
		require.NoError(t, err)
	case "power off":
		s.powerOff()
	case "adopt": // as StrimziPodSetController does when it creates a pod
		uid := kubectl("get strimzipodset/" + c.Group + " -o jsonpath={.metadata.uid}")
		for i := range c.Replicas {
			kubectl(fmt.Sprintf(`patch pod %s-%d -p {"metadata":{"ownerReferences":[{"apiVersion":"core.strimzi.io/v1beta2",`+
				`"kind":"StrimziPodSet","name":%[1]q,"uid":%[3]q,"controller":true}]}}`, c.Group, i, uid))
		}
	case "reuse {pod}": // host-local continues after the address that it has handed out last
		address := netip.MustParseAddr(kubectl("get pod " + pod + " -o jsonpath={.status.podIP}"))
		kubectl("scale deploy/" + c.Group + " --replicas 0")
		kubectl("wait --for delete pod/" + pod)
		require.NoError(t, os.WriteFile("/var/lib/cni/networks/pods/last_reserved_ip.0", []byte(address.Prev().String()), 0o600))
		kubectl("create deploy " + podfaults.Bystander + " --image " + crashingImage)
		await.True(t, "the address to be reused", func() bool {
			return strings.Contains(kubectl("get pods -o name --field-selector status.podIP="+address.String()), podfaults.Bystander)
		})
	default:
		kubectl(strings.ReplaceAll(command, "{pod}", pod))
	}
}

// play causes the faults, and then checks and records the cluster at the given times after them.
func (s *shop) play(t *testing.T, archive string, looks ...time.Duration) {
	isReuse := func(c podfaults.Case) bool { return slices.Contains(c.Commands, "reuse {pod}") }
	cases := slices.Clone(s.cases)
	if i := slices.IndexFunc(cases, isReuse); i >= 0 { // no other pod may be starting
		cases[0], cases[i] = cases[i], cases[0]
	}
	for _, c := range cases {
		if c.Message != "" {
			require.NoError(t, s.producer.ProduceSync(t.Context(), &kgo.Record{Topic: c.Group, Value: []byte(c.Message)}).FirstErr())
		}
		for _, command := range c.Commands {
			s.run(t, &c, command)
		}
	}
	faultAt := time.Now()
	var snapshots []recording.Snapshot
	for _, age := range looks {
		snapshots = append(snapshots, s.look(t, faultAt, age))
	}
	if s.lastCheck != nil {
		s.lastCheck(t)
	}
	s.save(t, archive, []demo.Step{{At: faultAt.UnixMilli(), Text: "The consumers fail"}}, snapshots)
}

// look waits until the faults have the given age, checks every answer, and returns the state of Kubernetes.
func (s *shop) look(t *testing.T, faultAt time.Time, age time.Duration) recording.Snapshot {
	time.Sleep(time.Until(faultAt.Add(age)))
	snapshot, pods := s.api.snapshot(t, faultAt)
	for _, c := range s.cases {
		t.Run(fmt.Sprint(c.Group, "/", age), func(t *testing.T) { s.check(t, &c, age, pods) })
	}
	return snapshot
}

// save ends the recording. It replaces the archive only with -record.
func (s *shop) save(t *testing.T, archive string, steps []demo.Step, snapshots []recording.Snapshot) {
	dir := t.TempDir()
	require.NoError(t, s.recorder.Save(dir, 1))
	if !*record {
		archive = filepath.Join(t.TempDir(), "recording.zip")
	}
	text, err := json.Marshal(snapshots)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(dir, recording.SnapshotsFile), text, 0o644))
	m := demo.Manifest{KafkaVersion: s.cluster.Version(), ClusterID: s.cluster.ID, Steps: steps}
	m.Hashes, err = recorder.StoredHashes(await.Context(t), m.KafkaVersion, dir)
	assert.NoError(t, err)
	require.NoError(t, recorder.Pack(archive, dir, demo.ManifestFile, m))
}

func (s *shop) explain(t *testing.T, group string, flags ...string) string {
	out, code := try(t, filepath.Join(stateDir, "kraftside"), append([]string{"explain", group, "--server", s.recorder.Address()}, flags...)...)
	require.Zero(t, code, out)
	return out
}

// check asks as a user who may view the whole cluster, and as one who may view only the workloads' namespace.
func (s *shop) check(t *testing.T, c *podfaults.Case, age time.Duration, pods []string) {
	out := s.explain(t, c.Group, append([]string{"--pods", "--context", "viewer"}, c.Flags...)...)
	t.Log(out)
	c.Check(t, out, age, pods)
	if c.Group != "twin" { // which is unique in its namespace
		c.Check(t, s.explain(t, c.Group, append([]string{"--pods", "--context", "tenant"}, c.Flags...)...), age, pods)
	}
}

func checkAuditLog(t *testing.T) {
	text, err := os.ReadFile(filepath.Join(os.Getenv("NODE_LOGS"), "audit.log"))
	require.NoError(t, err)
	counts := make(map[string]int)
	for line := range bytes.Lines(text) {
		var event struct {
			Verb, Stage string
			ObjectRef   struct{ Resource, Subresource string }
		}
		require.NoError(t, json.Unmarshal(line, &event))
		assert.Contains(t, []string{"get", "list"}, event.Verb)
		assert.NotContains(t, []string{"secrets", "configmaps"}, event.ObjectRef.Resource)
		assert.Contains(t, []string{"", "log"}, event.ObjectRef.Subresource)
		if event.Stage == "RequestReceived" {
			counts[strings.TrimSuffix(event.Verb+" "+event.ObjectRef.Resource+"/"+event.ObjectRef.Subresource, "/")]++
		}
	}
	t.Log(counts)
	assert.NotZero(t, counts["get pods/log"])
}

// measure prints the time that --pods adds in a large cluster. The node cannot run that many pods, so no scheduler claims them.
func (s *shop) measure(t *testing.T) {
	const pods, replicas, perWorkload, creators = 10_000, 200, 10, 8
	c := s.cases[0]
	require.NoError(t, s.producer.ProduceSync(t.Context(), &kgo.Record{Topic: c.Group, Value: []byte(c.Message)}).FirstErr())
	must(t, "kubectl", "taint", "node", "node", "full:NoSchedule")
	must(t, "kubectl", "-n", "shop", "scale", "deploy/"+c.Group, "--replicas", fmt.Sprint(replicas))
	spec := must(t, "kubectl", "-n", "shop", "get", "deploy/"+c.Group, "-o", "jsonpath={.spec.template.spec}")
	spec = strings.Replace(spec, "default-scheduler", "none", 1)
	var creating sync.WaitGroup
	for first := range creators {
		creating.Go(func() {
			for i := first; i < pods-replicas; i += creators {
				_, err := s.api.do("/api/v1/namespaces/shop/pods", fmt.Sprintf(`{"metadata":{"name":"filler-%d"},"spec":%s}`, i, spec))
				if assert.NoError(t, err) && i%perWorkload == 0 {
					_, err = s.api.do("/apis/apps/v1/namespaces/shop/deployments", fmt.Sprintf(`{"metadata":{"name":"filler-%d"},"spec":{"replicas":0,`+
						`"selector":{"matchLabels":{"app":"f%[1]d"}},"template":{"metadata":{"labels":{"app":"f%[1]d"}},"spec":%s}}}`, i, spec))
					assert.NoError(t, err)
				}
			}
		})
	}
	creating.Wait()
	time.Sleep(3 * time.Minute) // the controllers catch up
	var added []time.Duration
	for range 9 {
		began := time.Now()
		s.explain(t, c.Group)
		without := time.Since(began)
		out := s.explain(t, c.Group, "--pods", "--context", "viewer")
		added = append(added, time.Since(began)-2*without)
		assert.Contains(t, out, "OOM-killed")
	}
	t.Log(s.explain(t, c.Group, "--pods", "--context", "viewer"))
	slices.Sort(added)
	t.Logf("--pods adds %v (median of %v)", added[len(added)/2], added)
}
