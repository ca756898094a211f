package workload

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/logs/serverlog"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/web/api"
)

// Broker identifies the broker whose pod is wanted.
type Broker struct {
	ID string
	// Hosts lists the host names or addresses that it advertises. It may be empty.
	Hosts []string
	// Cluster is the name of Strimzi's Kafka resource, or "" if it is not known.
	Cluster string
	Clock   humanize.Clock
}

// BrokerPod is what Kubernetes knows about a broker. Its text is escaped, and its wording may change.
type BrokerPod struct {
	// NotUsed says why no pod was found. All other fields are then absent.
	NotUsed string `json:"notUsed,omitempty"`

	Namespace string `json:"namespace,omitempty"`
	Name      string `json:"name,omitempty"`
	// Link says how the pod was found: host or labels.
	Link string `json:"link,omitempty"`
	// Restarts is the restart count of the broker's container.
	Restarts int `json:"restarts"`
	// State describes the pod and the end of its last run, in sentences.
	State string `json:"state,omitempty"`
	// LastRun is absent if Kubernetes knows of no run that has ended.
	LastRun *BrokerRun `json:"lastRun,omitempty"`
	// Logs holds the ends of the logs of that run and of the current one. UnreadLogs is as in Workload.
	Logs       []Log    `json:"-"`
	UnreadLogs []string `json:"-"`

	isRunning bool
	isStrimzi bool
}

// BrokerRun is a run of a broker's container that has ended.
type BrokerRun struct {
	EndedAt     api.Time `json:"endedAt"`
	ExitCode    int      `json:"exitCode"`
	IsOOMKilled bool     `json:"isOomKilled,omitempty"`
	// Exception is the error with which its log ends, masked.
	Exception string `json:"exception,omitempty"`

	predicate string
}

// FindBroker describes a broker's pod. If there is none, or it cannot be read, the result says why.
func FindBroker(ctx context.Context, c *Cluster, b Broker) *BrokerPod {
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	p, link, err := c.findBrokerPod(ctx, &b)
	if err != nil {
		return &BrokerPod{NotUsed: humanize.Escape(err.Error())}
	}
	s := p.brokerStatus()
	out := &BrokerPod{Namespace: p.Metadata.Namespace, Name: p.name(), Link: link, Restarts: s.RestartCount}
	out.isRunning = s.State.Running != nil
	out.isStrimzi = p.Metadata.Labels["strimzi.io/cluster"] != ""
	restarts := humanize.Count(s.RestartCount, "restart")
	if created := int64(p.Metadata.CreationTimestamp); created != 0 { // the count starts over with each pod
		restarts += " since its creation at " + b.Clock.Second(created)
	}
	out.State = fmt.Sprintf("Pod %s is %s, with %s.", humanize.Name(out.Namespace+"/"+out.Name), p.describeBrokerState(&s), restarts)
	if ends := s.terminations(); len(ends) > 0 {
		out.describeLastRun(p, s.Name, ends[0], b.Clock)
		out.LastRun.Exception = lastException(out.readLog(ctx, c, p, s.Name, s.State.Terminated == nil), ends[0])
	}
	if out.isRunning {
		out.readLog(ctx, c, p, s.Name, false)
	}
	return out
}

func (b *BrokerPod) describeLastRun(p *pod, container string, end *termination, clock humanize.Clock) {
	cause := crashed
	if end.Reason == "OOMKilled" {
		cause = oomKilled
	}
	run := &BrokerRun{EndedAt: api.Time(end.FinishedAt), ExitCode: end.ExitCode, IsOOMKilled: cause == oomKilled}
	run.predicate = describeEnd(p, container, cause, "", end)
	b.LastRun = run
	b.State += " Its last run " + run.predicate + " at " + clock.Second(int64(end.FinishedAt)) + "."
}

// brokerSelectors select the Kafka pods of Strimzi and of most charts.
var brokerSelectors = []string{"strimzi.io/broker-role=true", "strimzi.io/controller-role=true", "app.kubernetes.io/name=kafka"}

// findBrokerPod prefers the pod that the broker advertises, because labels may also select another Kafka cluster.
func (c *Cluster) findBrokerPod(ctx context.Context, b *Broker) (_ *pod, link string, _ error) {
	var failure error
	for _, host := range b.Hosts {
		found, err := c.podsAt(ctx, host)
		if len(found) == 1 {
			return found[0], "host", nil
		}
		failure = cmp.Or(failure, err)
	}
	for _, labels := range brokerSelectors {
		found, err := c.podsIn(ctx, c.Namespaces, labels, "")
		found = slices.DeleteFunc(found, func(p *pod) bool { return !p.isBroker(b) })
		if len(found) == 1 {
			return found[0], "labels", nil
		}
		if len(found) > 1 {
			return nil, "", fmt.Errorf("%d pods may be broker %s, such as %s/%s; select a namespace with -n", len(found), b.ID, found[0].Metadata.Namespace, found[0].name())
		}
		failure = cmp.Or(failure, err)
	}
	return nil, "", cmp.Or(failure, errors.New("no pod has the host name or the labels of broker "+b.ID))
}

// podsAt returns the pods with an address, or with a name of the form POD.SERVICE[.NAMESPACE[.svc...]].
func (c *Cluster) podsAt(ctx context.Context, host string) ([]*pod, error) {
	if _, err := netip.ParseAddr(host); err == nil {
		found, err := c.podsIn(ctx, c.Namespaces, "", "status.podIP="+host)
		return slices.DeleteFunc(found, func(p *pod) bool { return p.Spec.HostNetwork || p.hasEnded() }), err
	}
	labels, namespaces := strings.Split(host, "."), c.Namespaces
	if len(labels) < 2 || len(labels) > 3 && labels[3] != "svc" {
		return nil, nil
	}
	if len(labels) > 2 && len(namespaces) == 0 {
		namespaces = labels[2:3]
	}
	found, err := c.podsIn(ctx, namespaces, "", "metadata.name="+labels[0])
	return slices.DeleteFunc(found, func(p *pod) bool { return p.Spec.Subdomain != labels[1] }), err
}

// podsIn searches all namespaces if none is given or, if that is forbidden, the default one.
func (c *Cluster) podsIn(ctx context.Context, namespaces []string, labels, fields string) (all []*pod, err error) {
	if len(namespaces) == 0 {
		if all, err = list[pod](ctx, c, podKind, "", labels, fields); !hasStatus(err, http.StatusForbidden) {
			return all, err
		}
		namespaces = []string{c.DefaultNamespace}
	}
	for _, namespace := range namespaces {
		found, err := list[pod](ctx, c, podKind, namespace, labels, fields)
		if err != nil {
			return nil, err
		}
		all = append(all, found...)
	}
	return all, nil
}

// isBroker reports whether a Kafka pod has a broker's ID. A StatefulSet's ordinal need not be that ID, so its pod must state the ID.
func (p *pod) isBroker(b *Broker) bool {
	if cluster, isStrimzi := p.Metadata.Labels["strimzi.io/cluster"]; isStrimzi {
		isOwn := b.Cluster == "" || cluster == b.Cluster
		isNode := p.Metadata.Labels["strimzi.io/broker-role"] == "true" || p.Metadata.Labels["strimzi.io/controller-role"] == "true"
		return isOwn && isNode && strings.HasSuffix(p.name(), "-"+b.ID)
	}
	for _, c := range p.Spec.Containers {
		for _, variable := range c.Env {
			if (variable.Name == "KAFKA_NODE_ID" || variable.Name == "KAFKA_CFG_NODE_ID") && variable.Value == b.ID {
				return true
			}
		}
	}
	return false
}

// brokerStatus returns the status of the container named kafka, or otherwise of the first one that is not kraftside's.
func (p *pod) brokerStatus() containerStatus {
	name := "kafka"
	if !slices.ContainsFunc(p.Spec.Containers, func(c container) bool { return c.Name == name }) {
		if i := slices.IndexFunc(p.Spec.Containers, func(c container) bool { return c.Name != "kraftside" }); i >= 0 {
			name = p.Spec.Containers[i].Name
		}
	}
	if i := slices.IndexFunc(p.Status.ContainerStatuses, func(s containerStatus) bool { return s.Name == name }); i >= 0 {
		return p.Status.ContainerStatuses[i]
	}
	return containerStatus{Name: name}
}

func (p *pod) describeBrokerState(s *containerStatus) string {
	switch {
	case p.Metadata.DeletionTimestamp != 0:
		return "terminating"
	case p.Status.Reason != "":
		return "in the state " + humanize.Name(p.Status.Reason)
	case s.State.Waiting != nil:
		return "in the state " + humanize.Name(s.State.Waiting.Reason)
	case s.State.Running != nil:
		return "running"
	case s.State.Terminated != nil:
		return "not running"
	}
	return "in the phase " + humanize.Name(p.Status.Phase)
}

// brokerTailLines covers the stack traces and the shutdown messages that follow the first error.
const brokerTailLines = 5000

// readLog adds the end of the log of one run, and returns its text.
func (b *BrokerPod) readLog(ctx context.Context, c *Cluster, p *pod, container string, isPrevious bool) (text []byte) {
	body, err := c.open(ctx, pathOf(podKind, p.Metadata.Namespace)+"/"+humanize.PathSegment(p.name())+"/log", url.Values{
		"container": {container}, "previous": {fmt.Sprint(isPrevious)}, "timestamps": {"true"}, "tailLines": {fmt.Sprint(brokerTailLines)},
	})
	if err == nil {
		defer body.Close()
		text, err = io.ReadAll(io.LimitReader(body, 16<<20))
		b.Logs = append(b.Logs, Log{Name: p.name(), Text: text})
	}
	if err != nil && b.UnreadLogs == nil {
		b.State += " Its log could not be read: " + quoteSentence(err.Error())
		b.UnreadLogs = []string{"the log of pod " + humanize.Name(p.name()) + " could not be read"}
	}
	return text
}

// lastException returns the known error with which a run failed, or "".
func lastException(log []byte, end *termination) string {
	runs := serverlog.NewRuns()
	_, _ = runs.Write(log) // it never fails
	// The broker may have outlived an error.
	if f := runs.Finish().Failure; f.IsFatal || int64(end.FinishedAt)-f.At <= errorToExit {
		return humanize.Escape(f.Exception)
	}
	return ""
}

// errorToExit is the longest time between the end of a run and an error that may have caused it, or the start of the resulting outage.
const errorToExit = 2 * minute

// vagueCauses say no more than that the broker's process has stopped.
var vagueCauses = []string{"", "brokerFailed", "brokerExited", "brokerStarting"}

// AddTo adds the pod to the answer about its broker. f is the broker's leading problem, or nil. The end of the last run becomes the
// reason if it falls into an outage that has no better one.
func (b *BrokerPod) AddTo(a *api.Answer, f *api.Finding) {
	if b.NotUsed != "" {
		a.Pods = "Not used: " + b.NotUsed + "."
		return
	}
	a.Pods = b.State
	run := b.LastRun
	if run == nil {
		return
	}
	isOutage := f != nil && f.Differential != nil && f.Differential.Symptom == "brokerDown" && f.Since != nil
	isInOutage := isOutage && int64(run.EndedAt) >= int64(*f.Since)-errorToExit
	if run.Exception != "" && (isInOutage || !b.isRunning) {
		a.Log = "The pod's last run logged:"
		a.Quote = []string{run.Exception}
	}
	if !isInOutage {
		return
	}
	cause := *cmp.Or(f.Differential.Cause, new(string))
	// A shutdown does not explain why a later run has ended.
	isVague := slices.Contains(vagueCauses, cause) || cause == "brokerShutdown" && run.EndedAt > *f.Since && run.IsOOMKilled
	switch {
	case run.IsOOMKilled && (isVague || cause == "outOfMemory"):
		a.Why = "Because its container " + run.predicate + "."
		if b.isRunning && run.EndedAt < *f.Since && f.Kind != "brokerFlapping" { // the run after it may have another problem
			a.Why = "Probably because its container " + run.predicate + "."
		}
		a.Next = "Raise its memory limit, or lower its heap size."
		if b.isStrimzi {
			a.Next += " " + wording.StrimziAppliesLate + " A pod that you delete sooner may keep the old limit."
		}
		a.Next += " Do not restart another broker."
	case run.Exception != "" && isVague:
		a.Why = "Probably because of the error that ended its last run."
		a.Next = "Fix that error. Do not restart another broker."
	}
}
