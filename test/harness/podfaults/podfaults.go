// Package podfaults lists the ways in which a consumer fails on Kubernetes, each with the answer that explain --pods must give.
// test/live/node causes them on a real kubelet and records the result, and internal/cli/command replays that recording.
package podfaults

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// Case is one consumer group, whose workload has the same name.
type Case struct {
	Group string
	Workload
	// Before holds kubectl commands that run while the group is healthy. {pod} stands for one of the workload's pods.
	Before []string
	// The fault is a message for testdata/consumer.py in test/live/node, or kubectl commands, or both.
	Message  string
	Commands []string
	// Flags are passed to explain, besides --pods.
	Flags []string
	// Causes lists the causes in the pods that are true of the fault at some time, separated by spaces.
	Causes string
	// Want and Never hold regular expressions for the answer, with single spaces for all white space. Want applies once the fault
	// is Settled old.
	Want, Never []string
}

// Workload describes the pods of a Case. By default it is a Deployment in Namespace that keeps its group ID in a ConfigMap, and
// uses librdkafka's default client ID.
type Workload struct {
	// Kind is empty for a Deployment, and Shared for the Second group of another workload.
	Kind     string
	Replicas int
	// Link says what else ties the workload to its group: env, args, annotation, clientID or instanceID.
	Link string
	// Network is empty, nodePort, host, or mesh for a connection through the pod's sidecar.
	Network string
	// Topic is empty for a topic named after the group. Protocol is group.protocol, or empty for the classic protocol.
	Topic, Protocol string
	// Authenticates selects SASL/PLAIN, with the group ID as the user name and the password.
	Authenticates bool
	// Second is the group of a second container.
	Second                                     string
	Recreate, Liveness, Readiness, IgnoresTerm bool
	// IsJava selects the Java client. IsBusy makes it log 18 kB per second, which is too much to record.
	IsJava, IsBusy bool
	// Sidecar and NativeSidecar name a container that runs testdata/proxy.py in test/live/node.
	Sidecar, NativeSidecar string
	// HTTPReadiness adds a readiness probe that the message unhealthy fails. HasPodLimit moves the memory limit to the pod.
	HTTPReadiness, HasPodLimit bool
	// OnSpareNode prefers the node that the command "power off" ends. FleesTaint omits the toleration of the taint maintenance.
	OnSpareNode, FleesTaint bool
	// LendsTemplate makes the Deployment the workloadRef of an Argo Rollout. UsesKEDA adds a ScaledObject.
	LendsTemplate, UsesKEDA bool
}

// Shared is the Workload.Kind of a group that has no workload of its own.
const Shared = "shared"

// Namespace holds the workloads.
const Namespace = "shop"

// Settled is the time after a fault by which Kafka has noticed it.
const Settled = 3 * time.Minute

// Check compares an answer with the case. pods lists the names of all pods.
func (c *Case) Check(t *testing.T, answer string, age time.Duration, pods []string) {
	t.Helper()
	joined := strings.Join(strings.Fields(answer), " ")
	for _, want := range c.Want {
		if age >= Settled {
			assert.Regexp(t, "(?i)"+want, joined)
		}
	}
	for _, never := range c.Never {
		assert.NotRegexp(t, never, joined)
	}
	own := c.Group
	if c.Kind == Shared {
		own = strings.TrimSuffix(own, "-second")
	}
	isOwn := regexp.MustCompile(`^` + own + `-(\d+|\w{5,10}-\w{5})$`)
	for _, pod := range pods {
		if !isOwn.MatchString(pod) {
			assert.NotContains(t, joined, " "+pod, "a pod of another workload")
			assert.NotContains(t, joined, "/"+pod, "a pod of another workload")
		}
	}
	assert.NotContains(t, joined, SecretValue)
	assert.LessOrEqual(t, strings.Count(answer, "\n"), 24, answer)
}

// SecretValue is the value of an environment variable that a rollout adds.
const SecretValue = "hunter2"
