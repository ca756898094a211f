package workload

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/kraftside/kraftside/internal/answer/humanize"
)

// This file declares the few fields that the package reads. Kubernetes' own types would decode every field of every workload in the
// cluster, and would add their packages to the binary.

// These are the kinds of objects.
const (
	deployment  = "Deployment"
	statefulSet = "StatefulSet"
	daemonSet   = "DaemonSet"
	replicaSet  = "ReplicaSet"
	cronJob     = "CronJob"
	job         = "Job"
	podKind     = "Pod"
	autoscaler  = "HorizontalPodAutoscaler"
)

// instant is a timestamp of the API, in Unix milliseconds.
type instant int64

func (i *instant) UnmarshalJSON(text []byte) error {
	var t time.Time
	err := t.UnmarshalJSON(text)
	*i = instant(max(0, t.UnixMilli()))
	return err
}

type metadata struct {
	Name, Namespace, UID                 string
	Labels, Annotations                  map[string]string
	CreationTimestamp, DeletionTimestamp instant
	OwnerReferences                      []reference
}

type reference struct {
	Kind, Name, UID, FieldPath string
	Controller                 bool
}

func (m *metadata) owner() reference {
	if i := slices.IndexFunc(m.OwnerReferences, func(r reference) bool { return r.Controller }); i >= 0 {
		return m.OwnerReferences[i]
	}
	return reference{}
}

// object is a workload, one of its revisions or runs, or an autoscaler.
type object struct {
	kind     string
	Metadata metadata
	Spec     struct {
		Replicas       *int
		Strategy       struct{ Type string }
		Selector       selector
		Template       template
		Schedule       string
		Suspend        bool
		JobTemplate    struct{ Spec struct{ Template template } }
		ScaleTargetRef reference
	}
	Status struct {
		Conditions     []condition
		CompletionTime instant
	}
	// Revision and Data belong to a ControllerRevision.
	Revision int64
	Data     struct{ Spec struct{ Template template } }
}

func (o *object) template() *template {
	if o.kind == cronJob {
		return &o.Spec.JobTemplate.Spec.Template
	}
	return &o.Spec.Template
}

// String returns a name such as "deployment shop/billing".
func (o *object) String() string {
	return strings.ToLower(o.kind) + " " + o.path()
}

// path returns the namespace and the name, such as shop/billing.
func (o *object) path() string { return humanize.Name(o.Metadata.Namespace + "/" + o.Metadata.Name) }

// resource returns the name that kubectl takes.
func (o *object) resource() string { return strings.ToLower(o.kind) + "/" + o.Metadata.Name }

type selector struct {
	MatchLabels      map[string]string
	MatchExpressions []struct {
		Key, Operator string
		Values        []string
	}
}

func (s *selector) String() string {
	var terms []string
	for _, key := range slices.Sorted(maps.Keys(s.MatchLabels)) {
		terms = append(terms, key+"="+s.MatchLabels[key])
	}
	for _, e := range s.MatchExpressions {
		term := map[string]string{"Exists": e.Key, "DoesNotExist": "!" + e.Key}[e.Operator]
		terms = append(terms, cmp.Or(term, e.Key+" "+strings.ToLower(e.Operator)+" ("+strings.Join(e.Values, ",")+")"))
	}
	return strings.Join(terms, ",")
}

type condition struct {
	Type, Status, Reason, Message string
	LastTransitionTime            instant
}

// conditionOf returns the zero value if there is no condition of that type.
func conditionOf(all []condition, name string) condition {
	if i := slices.IndexFunc(all, func(c condition) bool { return c.Type == name }); i >= 0 {
		return all[i]
	}
	return condition{}
}

// template keeps its JSON, because a rollout can change any field.
type template struct {
	Metadata metadata
	Spec     podSpec
	raw      json.RawMessage
}

func (t *template) UnmarshalJSON(text []byte) error {
	type fields template
	t.raw = slices.Clone(text)
	return json.Unmarshal(text, (*fields)(t))
}

type podSpec struct {
	Subdomain                     string
	HostNetwork                   bool
	TerminationGracePeriodSeconds *int64
	Containers, InitContainers    []container
}

// grace returns the termination grace period.
func (s *podSpec) grace() int64 {
	return *cmp.Or(s.TerminationGracePeriodSeconds, new(int64(30))) * second
}

type container struct {
	Name, Image, RestartPolicy string
	Command, Args              []string
	Env                        []struct{ Name, Value string }
	Resources                  struct{ Limits map[string]string }
}

type pod struct {
	Metadata metadata
	Spec     podSpec
	Status   struct {
		Phase, Reason, Message, PodIP            string
		PodIPs                                   []struct{ IP string }
		StartTime                                instant
		Conditions                               []condition
		ContainerStatuses, InitContainerStatuses []containerStatus
	}
}

func (p *pod) name() string { return p.Metadata.Name }

func (p *pod) hasEnded() bool { return p.Status.Phase == "Failed" || p.Status.Phase == "Succeeded" }

// isActive reports whether the pod counts as a replica.
func (p *pod) isActive() bool { return !p.hasEnded() && p.Metadata.DeletionTimestamp == 0 }

type containerStatus struct {
	Name, Image      string
	RestartCount     int
	State, LastState struct {
		Waiting    *struct{ Reason, Message string }
		Running    *struct{ StartedAt instant }
		Terminated *termination
	}
}

type termination struct {
	Reason                string
	ExitCode              int
	StartedAt, FinishedAt instant
}

// terminations returns the known ends of a container's runs, newest first. An evicted pod has a placeholder without times.
func (s *containerStatus) terminations() (all []*termination) {
	for _, t := range []*termination{s.State.Terminated, s.LastState.Terminated} {
		if t != nil && t.FinishedAt > 0 && (len(all) == 0 || *all[0] != *t) {
			all = append(all, t)
		}
	}
	return all
}

type event struct {
	InvolvedObject                           reference
	Reason, Message                          string
	Count                                    int
	FirstTimestamp, LastTimestamp, EventTime instant
}

func (e *event) first() int64 { return int64(cmp.Or(e.FirstTimestamp, e.EventTime)) }
func (e *event) last() int64  { return int64(cmp.Or(e.LastTimestamp, e.EventTime)) }

// container returns the name of the container that a kubelet's event is about, or "".
func (e *event) container() string {
	_, name, _ := strings.Cut(strings.TrimSuffix(e.InvolvedObject.FieldPath, "}"), "{")
	return name
}

// stopsPod reports whether the kubelet has killed a container because its pod ends.
func (e *event) stopsPod() bool { return e.Reason == "Killing" && e.probe() == "" }

// isProbeKill reports whether the kubelet has killed one of a pod's containers after a failed probe.
func (e *event) isProbeKill(p *pod, container string) bool {
	return e.Reason == "Killing" && e.probe() != "" && e.InvolvedObject.UID == p.Metadata.UID && e.container() == container
}

// probe returns "liveness" or "startup" if the event says that such a probe has failed.
func (e *event) probe() string {
	for _, probe := range []string{"liveness", "startup"} {
		if text := strings.ToLower(e.Message); strings.HasPrefix(text, probe+" probe failed") || strings.Contains(text, "failed "+probe+" probe") {
			return probe
		}
	}
	return ""
}
