//go:build e2e && linux

package notifications

import (
	"errors"
	"fmt"
	"net/url"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/kraftsidebin"
	"github.com/kraftside/kraftside/test/harness/launch"
	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/test/harness/testbed"
	"github.com/kraftside/kraftside/web/api"
)

const (
	clusterName = "production"
	// secret is part of the URLs of both outputs.
	secret = "hush-7f3a9c1e"

	notifyFor   = 20 * time.Second
	notifyPause = 5 * time.Second
	// quietPeriod is long enough for a sidecar to resolve an alert by mistake, and to re-post a firing alert.
	quietPeriod = 70 * time.Second

	poisonedGroup = "payments"
	// mentionGroup is a second poisoned group, whose name would notify a whole Slack channel.
	mentionGroup  = "<!channel>"
	deployedGroup = "checkout"
	// The outage takes partitions offline for affectedGroups groups, of which busyGroups are consuming messages.
	affectedGroups = 500
	busyGroups     = 3

	// failingBroker has the lowest ID, so its outage moves the duty of sending cluster alerts to standbyBroker's sidecar
	// and back.
	failingBroker = 1
	standbyBroker = 2
)

// coordinators maps groups to their coordinators while all brokers are up.
var coordinators = map[string]int32{poisonedGroup: failingBroker, deployedGroup: 2, mentionGroup: 3}

var (
	poisonAlert     = alert{kind: "stuck", group: poisonedGroup}
	mentionAlert    = alert{kind: "stuck", group: mentionGroup}
	deploymentAlert = alert{kind: "rebalancePause", group: deployedGroup}
	brokerAlert     = alert{kind: "brokerDown", broker: fmt.Sprint(failingBroker)}
)

// wantCounts lists every message that each output must receive.
var wantCounts = map[string]int{
	"firing rebalancePause of group checkout": 1,
	"firing stuck of group payments":          1,
	"resolved stuck of group payments":        1,
	"firing stuck of group <!channel>":        1,
	"resolved stuck of group <!channel>":      1,
	"firing brokerDown of broker 1":           1,
	"resolved brokerDown of broker 1":         1,
}

// scenario is one run of TestNotifications.
type scenario struct {
	*testbed.Cluster
	t        *testing.T
	logDir   string // holds the logs of the sidecars and Alertmanager, and is kept
	client   *kgo.Client
	sidecars map[int32]*testbed.Sidecar // by broker ID
	// alertmanager receives what Alertmanager forwards, and webhook what the sidecars send directly.
	alertmanager, webhook *receiver
	// cure is closed to let the consumers past the poison pill.
	cure chan struct{}
}

// TestNotifications runs overlapping incidents. The deployment takes place during the five minutes in which the poison
// pills become critical, and the broker outage while their alerts are firing.
func TestNotifications(t *testing.T) {
	s := startScenario(t, readsLogDir)
	poisonedAt := s.poisonGroups()
	s.startAffectedGroups()

	s.deploy()
	require.Empty(t, s.webhook.All(), "the sidecar must be killed before it reports the deployment")
	s.crashSidecar(coordinators[deployedGroup])
	s.expectFiring(deploymentAlert, time.Now().Add(3*time.Minute), coordinators[deployedGroup])

	for _, a := range []alert{poisonAlert, mentionAlert} {
		s.expectFiring(a, poisonedAt.Add(7*time.Minute), coordinators[a.group])
	}
	s.crashSidecar(coordinators[poisonedGroup])
	time.Sleep(quietPeriod)

	testbed.Logf(t, "killing broker %d", failingBroker)
	require.NoError(t, s.KillBroker(failingBroker))
	s.awaitCoordinator(poisonedGroup, standbyBroker)
	s.expectFiring(brokerAlert, time.Now().Add(90*time.Second), standbyBroker)
	s.awaitAffectedGroups()
	s.crashSidecar(standbyBroker)
	time.Sleep(quietPeriod)

	require.Equal(t, 1, s.countMembers(poisonedGroup), "the stuck consumer must follow its coordinator, or the finding ends")

	testbed.Logf(t, "restarting broker %d", failingBroker)
	restartedAt := time.Now()
	require.NoError(t, s.StartBroker(failingBroker))
	s.awaitCoordinator(poisonedGroup, failingBroker)
	returnedAt := time.Now()
	s.expectResolved(brokerAlert, restartedAt)
	time.Sleep(time.Until(returnedAt.Add(quietPeriod)))

	testbed.Logf(t, "letting the consumers past the poison pill")
	curedAt := time.Now()
	close(s.cure)
	s.expectResolved(poisonAlert, curedAt)
	s.expectResolved(mentionAlert, curedAt)

	s.replayLogs()
	s.checkCounts()
	s.checkContent()
	s.checkLogs()
}

// startScenario starts Kafka and the sidecars. sourceFlags returns the flags that say where a sidecar reads the logs.
func startScenario(t *testing.T, sourceFlags func(*scenario, int32) []string) *scenario {
	s := newScenario(t)
	s.alertmanager, s.webhook = newReceiver(t, "Alertmanager's receiver", decodeAlertmanager), newReceiver(t, "the webhook", decodeWebhook)
	// Compile first, so that the compiler does not compete with Kafka.
	binary, alertmanagerURL := kraftsidebin.Path(t), startAlertmanager(t, s.logDir, s.alertmanager.URL)
	s.startCluster()
	s.startSidecars([]string{binary, binary, binary}, sourceFlags, "KRAFTSIDE_NOTIFY_ALERTMANAGER_URL="+alertmanagerURL,
		"KRAFTSIDE_NOTIFY_WEBHOOK_URL="+s.webhook.URL+"/"+secret)
	for group, id := range coordinators {
		s.awaitCoordinator(group, id)
	}
	return s
}

func readsLogDir(s *scenario, id int32) []string { return []string{"--metadata.dir", s.LogDir(id)} }

func newScenario(t *testing.T) *scenario {
	return &scenario{t: t, logDir: testbed.ResultDir(t, "notifications"), cure: make(chan struct{})}
}

// startSidecars starts one sidecar per broker, each with its own binary and with env as its environment. The link in a message
// identifies its sender.
func (s *scenario) startSidecars(binaries []string, sourceFlags func(*scenario, int32) []string, env ...string) {
	s.sidecars = s.StartSidecars(s.t, s.logDir, func(id int32, c *testbed.Sidecar) {
		c.Binary, c.Env = binaries[slices.Index(s.BrokerIDs(), id)], env
		c.Flags = append(c.Flags, "--cluster-name", clusterName,
			"--notify.for", notifyFor.String(), "--notify.pause", notifyPause.String(), "--notify.ui-url", c.URL())
		c.Flags = append(c.Flags, sourceFlags(s, id)...)
	})
}

// startCluster starts Kafka with its topics and their producer.
func (s *scenario) startCluster() {
	s.Cluster = testbed.Start(s.t, realkafka.Config{Controllers: 1, Properties: map[string]string{
		"auto.create.topics.enable":               "false",
		"offsets.topic.num.partitions":            fmt.Sprint(offsetsPartitions),
		"broker.session.timeout.ms":               "9000",
		"replica.lag.time.max.ms":                 "15000",
		"leader.imbalance.check.interval.seconds": "5",
		"group.consumer.heartbeat.interval.ms":    "1000",
		"group.consumer.session.timeout.ms":       "15000",
	}})
	s.client = s.newClient(s.t.Context())
	s.createTopics()
	s.startProducer()
}

// poisonGroups starts two groups, and returns the time at which it sent them a poison pill.
func (s *scenario) poisonGroups() time.Time {
	for _, group := range []string{poisonedGroup, mentionGroup} {
		s.join(group, group+"-1", poisonedTopic)
		s.awaitCommit(group)
	}
	time.Sleep(70 * time.Second) // a group whose commit interval is unknown becomes critical only after 30 minutes
	return s.poison()
}

// poison produces a poison pill, and returns the time.
func (s *scenario) poison() time.Time {
	pill := &kgo.Record{Topic: poisonedTopic, Value: []byte(poison)}
	require.NoError(s.t, s.client.ProduceSync(await.Context(s.t), pill).FirstErr())
	testbed.Logf(s.t, "produced a poison pill at offset %d", pill.Offset)
	return time.Now()
}

func (s *scenario) startAffectedGroups() {
	topics, err := s.Admin().ListTopics(await.Context(s.t), idleTopic)
	require.NoError(s.t, err)
	for i := range affectedGroups {
		if group := fmt.Sprintf("tenant-%03d", i); i < busyGroups {
			s.join(group, group, busyTopic)
			s.awaitCommit(group)
		} else {
			require.NoError(s.t, s.joinIdle(group, topics[idleTopic].ID), group)
		}
	}
	testbed.Logf(s.t, "started %d groups that depend on broker %d", affectedGroups, failingBroker)
}

// deploy starts three members, and replaces them one at a time. The old members do not leave the group, so each step
// pauses a partition for the session timeout.
func (s *scenario) deploy() {
	clients := []string{"checkout-v1-a", "checkout-v1-b", "checkout-v1-c"}
	var kill []func()
	for _, id := range clients {
		kill = append(kill, s.join(deployedGroup, id, deployedTopic, kgo.ServerSideBalancer()))
	}
	s.awaitMembers(deployedGroup, clients...)
	for i := range clients {
		time.Sleep(5 * time.Second) // every member commits between two steps
		testbed.Logf(s.t, "replacing %s", clients[i])
		kill[i]()
		clients[i] = strings.Replace(clients[i], "v1", "v2", 1)
		s.join(deployedGroup, clients[i], deployedTopic, kgo.ServerSideBalancer())
		s.awaitMembers(deployedGroup, clients...)
	}
	await.Until(s.t, "the deployment has paused a partition for longer than notify.pause", func() error {
		e, err := testbed.Query[api.Explanation](s.sidecars[coordinators[deployedGroup]], "/v1/explanation?group="+deployedGroup)
		if err == nil && (e.Episode == nil || e.Episode.Cost == nil || e.Episode.Cost.LongestMs <= notifyPause.Milliseconds()) {
			err = fmt.Errorf("%+v", e.Words)
		}
		return err
	})
	testbed.Logf(s.t, "the deployment is complete")
}

// crashSidecar kills a sidecar with SIGKILL, and restarts it with the same store after Kubernetes' initial backoff.
func (s *scenario) crashSidecar(id int32) {
	testbed.Logf(s.t, "killing sidecar %d", id)
	s.sidecars[id].Kill(s.t)
	time.Sleep(10 * time.Second)
	s.sidecars[id].Start(s.t)
	s.sidecars[id].AwaitReady(s.t)
	testbed.Logf(s.t, "sidecar %d is ready again", id)
}

func (s *scenario) awaitCoordinator(group string, id int32) {
	await.Until(s.t, fmt.Sprintf("broker %d coordinates group %s", id, group), func() error {
		time.Sleep(200 * time.Millisecond) // limits the load on the brokers
		found := s.Admin().FindGroupCoordinators(s.t.Context(), group)[group]
		if found.Err == nil && found.NodeID != id {
			return fmt.Errorf("the coordinator is broker %d", found.NodeID)
		}
		return found.Err
	})
	testbed.Logf(s.t, "broker %d coordinates group %s", id, group)
}

// countMembers returns the number of members in a classic group. It uses a new client, which has no failed
// coordinator in its cache, and retries because that client may first try a failed broker.
func (s *scenario) countMembers(group string) (members int) {
	admin := kadm.NewClient(s.newClient(s.t.Context()))
	await.Until(s.t, "a broker describes group "+group, func() error {
		described, err := admin.DescribeGroups(s.t.Context(), group)
		members = len(described[group].Members)
		return errors.Join(err, described.Error())
	})
	return members
}

// awaitAffectedGroups waits until each affected group has a critical finding that would be sent if it stood alone.
func (s *scenario) awaitAffectedGroups() {
	await.Until(s.t, "the outage affects every group that depends on the broker", func() error {
		time.Sleep(time.Second) // limits the load on the sidecars
		list, err := testbed.Query[api.Groups[*api.Group]](s.sidecars[standbyBroker], "/v1/groups?limit=1000")
		affected := slices.DeleteFunc(list.Groups, func(g *api.Group) bool {
			return g.Diagnosis == nil || !slices.ContainsFunc(g.Diagnosis.Findings, func(f api.Finding) bool {
				return f.Kind == "partitionsOffline" && f.Severity == "critical"
			})
		})
		if err == nil && len(affected) != affectedGroups {
			err = fmt.Errorf("%d groups are affected", len(affected))
		}
		return err
	})
	testbed.Logf(s.t, "%d groups have a critical finding about offline partitions", affectedGroups)
}

// replayLogs replaces every sidecar with a new one that has an empty store, and checks that nothing is sent.
func (s *scenario) replayLogs() {
	testbed.Logf(s.t, "restarting all sidecars with empty stores")
	for _, c := range s.sidecars {
		c.Kill(s.t)
		require.NoError(s.t, os.RemoveAll(c.Store))
	}
	began := time.Now()
	for _, c := range s.sidecars {
		c.Start(s.t)
	}
	for _, c := range s.sidecars {
		c.AwaitReady(s.t)
	}
	time.Sleep(quietPeriod)
	e, err := testbed.Query[api.Explanation](s.sidecars[coordinators[deployedGroup]], "/v1/explanation?group="+deployedGroup)
	if assert.NoError(s.t, err) {
		assert.NotNil(s.t, e.Episode, "the new sidecar has replayed the deployment")
	}
	for _, r := range s.receivers() {
		for _, m := range r.All() {
			if m.receivedAt.After(began) {
				s.t.Errorf("%s received %s %s after the stores were wiped", r.name, m.status, m.alert)
			}
		}
	}
}

func (s *scenario) receivers() []*receiver { return []*receiver{s.alertmanager, s.webhook} }

// expect waits for the first message about an alert with the given status. If none arrives by the deadline, the test
// fails but continues, so that one run checks every incident.
func (s *scenario) expect(r *receiver, a alert, status string, deadline time.Time) (message, bool) {
	await.True(s.t, r.name+" receives a message", func() bool { return len(r.find(a, status)) > 0 || time.Now().After(deadline) })
	if found := r.find(a, status); len(found) > 0 {
		return found[0], true
	}
	s.t.Errorf("%s did not receive %s %s by %s", r.name, status, a, clock(deadline))
	return message{}, false
}

// expectFiring waits until both outputs have received an alert, and checks that the given sidecar sent it.
func (s *scenario) expectFiring(a alert, deadline time.Time, sender int32) {
	for _, r := range s.receivers() {
		if m, ok := s.expect(r, a, firing, deadline); ok && assert.Contains(s.t, m.link, s.sidecars[sender].URL(), "the sender of %s", a) {
			_, err := launch.Get(m.link)
			assert.NoError(s.t, err, "the link of %s", a)
		}
	}
}

// expectResolved waits until both outputs have received the resolution of an alert, and checks that it did not arrive
// before the repair began. The deadline is too early for Alertmanager to have expired the alert by itself.
func (s *scenario) expectResolved(a alert, repairedAt time.Time) {
	for _, r := range s.receivers() {
		if m, ok := s.expect(r, a, resolved, repairedAt.Add(2*time.Minute)); ok && m.receivedAt.Before(repairedAt) {
			s.t.Errorf("%s received a false resolution of %s at %s", r.name, a, clock(m.receivedAt))
		}
	}
}

func (s *scenario) checkCounts() {
	for _, r := range s.receivers() {
		counts, repeats := r.count()
		testbed.Logf(s.t, "%s received %v, and %d repeats with the same ID", r.name, counts, repeats)
		assert.Equal(s.t, wantCounts, counts, r.name)
		for _, m := range r.All() {
			if ended := r.find(m.alert, resolved); m.status == firing && len(ended) > 0 && m.receivedAt.After(ended[0].receivedAt) {
				s.t.Errorf("%s received %s again after its resolution", r.name, m.alert)
			}
		}
	}
}

// checkContent checks that every firing message explains its incident.
func (s *scenario) checkContent() {
	for _, r := range s.receivers() {
		for a, want := range map[alert]struct{ alertname, summary string }{
			poisonAlert:     {"KraftsideFinding", "payments has been stalled on orders-0 at offset"},
			mentionAlert:    {"KraftsideFinding", "!channel> has been stalled on orders-0 at offset"},
			deploymentAlert: {"KraftsideRebalancePause", deployedGroup},
			brokerAlert:     {"KraftsideCluster", "broker 1"},
		} {
			for _, m := range r.find(a, firing) {
				where := fmt.Sprintf("%s at %s", a, r.name)
				assert.Equal(s.t, clusterName, m.cluster, where)
				assert.Contains(s.t, strings.ToLower(m.summary), want.summary, where)
				if r == s.alertmanager {
					assert.Equal(s.t, want.alertname, m.alertname, where)
				}
				if a != deploymentAlert {
					assert.Equal(s.t, "critical", m.severity, where)
				}
				if a.kind == "stuck" {
					assert.Contains(s.t, m.summary, poisonedTopic, where)
					assert.Contains(s.t, m.evidence, "poison pill", "%s: with one partition, it is only a candidate", where)
					assert.Contains(s.t, m.remedy, "Search the log of", where)
					assert.Contains(s.t, m.remedy, "-1 (127.0.0.1)", "%s: it names the partition's owner", where)
				}
				link, err := url.PathUnescape(m.link)
				assert.NoError(s.t, err, where)
				assert.Contains(s.t, link, a.group, where)
			}
		}
	}
}

// checkLogs checks that no sidecar has panicked, or logged the URL of an output.
func (s *scenario) checkLogs() {
	for _, c := range s.sidecars {
		log, err := os.ReadFile(c.LogFile)
		require.NoError(s.t, err)
		require.NotEmpty(s.t, log, c.LogFile)
		for _, text := range []string{secret, s.webhook.URL, "panic"} {
			assert.False(s.t, strings.Contains(string(log), text), "%s contains %q", c.LogFile, text)
		}
	}
}

func clock(at time.Time) string { return at.UTC().Format(time.TimeOnly) }
