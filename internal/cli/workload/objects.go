package workload

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/kraftside/kraftside/internal/text/humanize"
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

	argoRollout   = "Rollout"
	scaledObject  = "ScaledObject"
	strimziPodSet = "StrimziPodSet"
)

// isCustom reports whether an API version belongs to a custom resource, whose group must have a dot.
func isCustom(apiVersion string) bool { return strings.Contains(apiVersion, ".") }

func groupOf(apiVersion string) string {
	group, _, _ := strings.Cut(apiVersion, "/")
	return group
}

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
	Finalizers                           []string
}

type reference struct {
	APIVersion, Kind, Name, UID, FieldPath string
	Controller                             bool
}

// is reports whether the reference is to one of this package's kinds. OpenKruise, for example, has a StatefulSet of its own.
func (r reference) is(kind string) bool {
	return r.Kind == kind && (r.APIVersion == "" || groupOf(r.APIVersion) == groupOf(apiGroups[kind]))
}

// owner returns the controller, or the zero value. Older Strimzi releases do not mark a StrimziPodSet as the controller of its pods.
func (m *metadata) owner() reference {
	if i := slices.IndexFunc(m.OwnerReferences, func(r reference) bool { return r.Controller || r.Kind == strimziPodSet }); i >= 0 {
		return m.OwnerReferences[i]
	}
	return reference{}
}

// object is a workload, one of its revisions or runs, or an autoscaler.
type object struct {
	kind, apiVersion string
	// isInferred is set if the object was not read, so that only its pods describe it. childKind is then the kind of the objects
	// between it and its pods, if there are any.
	isInferred bool
	childKind  string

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
		// WorkloadRef names the Deployment from which an Argo Rollout takes its template.
		WorkloadRef reference
	}
	Status struct {
		Conditions     []condition
		CompletionTime instant
	}
	// Revision and Data belong to a ControllerRevision.
	Revision int64
	Data     struct{ Spec struct{ Template template } }
}

// children returns the kind of the workload's revisions or runs, or "".
func (o *object) children() string {
	switch {
	case o.childKind != "":
		return o.childKind
	case o.isInferred && isCustom(o.apiVersion):
		return ""
	}
	return childKinds[o.kind]
}

var childKinds = map[string]string{
	deployment: replicaSet, argoRollout: replicaSet, statefulSet: "ControllerRevision", daemonSet: "ControllerRevision", cronJob: job,
}

// hasStableNames reports whether a pod's replacement gets the same name, and so must wait until the pod is gone.
func (o *object) hasStableNames() bool { return o.kind == statefulSet || o.kind == strimziPodSet }

func (o *object) isScaledToZero() bool { return o.Spec.Replicas != nil && *o.Spec.Replicas == 0 }

func (o *object) cannotCreatePods() bool {
	return conditionOf(o.Status.Conditions, "ReplicaFailure").Status == "True"
}

func (o *object) template() *template {
	if o.kind == cronJob {
		return &o.Spec.JobTemplate.Spec.Template
	}
	return &o.Spec.Template
}

// String returns a name such as "deployment shop/billing".
func (o *object) String() string {
	return humanize.Escape(strings.ToLower(o.kind)) + " " + o.path()
}

// path returns the namespace and the name, such as shop/billing.
func (o *object) path() string { return humanize.Name(o.Metadata.Namespace + "/" + o.Metadata.Name) }

// resource returns the name that kubectl takes.
func (o *object) resource() string {
	if isCustom(o.apiVersion) {
		return strings.ToLower(o.kind) + "." + groupOf(o.apiVersion) + "/" + o.Metadata.Name
	}
	return strings.ToLower(o.kind) + "/" + o.Metadata.Name
}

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
	Subdomain, RestartPolicy      string
	HostNetwork                   bool
	TerminationGracePeriodSeconds *int64
	Containers, InitContainers    []container
	// Resources applies to all containers together (KEP-2837).
	Resources resources
}

type resources struct{ Limits map[string]string }

// lasting returns the containers that run as long as the pod: the regular ones, and the native sidecars.
func (s *podSpec) lasting() []container {
	isOneOff := func(c container) bool { return c.RestartPolicy != "Always" }
	return slices.Concat(s.Containers, slices.DeleteFunc(slices.Clone(s.InitContainers), isOneOff))
}

func (s *podSpec) runsToCompletion() bool {
	return s.RestartPolicy == "Never" || s.RestartPolicy == "OnFailure"
}

// grace returns the termination grace period.
func (s *podSpec) grace() int64 {
	return *cmp.Or(s.TerminationGracePeriodSeconds, new(int64(30))) * second
}

type container struct {
	Name, Image, RestartPolicy string
	Command, Args              []string
	Env                        []struct{ Name, Value string }
	Resources                  resources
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

// isLive reports whether the pod has neither ended nor been deleted.
func (p *pod) isLive() bool { return !p.hasEnded() && p.Metadata.DeletionTimestamp == 0 }

// isCompletion reports whether a container has done its work. A sidecar may keep its pod running.
func (p *pod) isCompletion(t *termination) bool {
	return t.ExitCode == 0 && p.Spec.runsToCompletion() && p.Metadata.owner().Kind == job
}

// statuses returns the statuses of the containers that run as long as the pod.
func (p *pod) statuses() (all []*containerStatus) {
	for i := range p.Status.ContainerStatuses {
		all = append(all, &p.Status.ContainerStatuses[i])
	}
	for i, s := range p.Status.InitContainerStatuses {
		if slices.ContainsFunc(p.Spec.InitContainers, func(c container) bool { return c.Name == s.Name && c.RestartPolicy == "Always" }) {
			all = append(all, &p.Status.InitContainerStatuses[i])
		}
	}
	return all
}

type containerStatus struct {
	Name, Image      string
	RestartCount     int
	Ready            bool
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

// isOf reports whether the event is about a pod, and not about an earlier one of the same name.
func (e *event) isOf(p *pod) bool { return e.InvolvedObject.UID == p.Metadata.UID }

// stopsContainer reports whether the kubelet has killed a container together with its sandbox. It gives another message for a container
// that it restarts in place, as after a failed probe or a resize (killContainer and computePodActions in kuberuntime).
func (e *event) stopsContainer() bool {
	return e.Reason == "Killing" && strings.Contains(e.Message, "Stopping container")
}

// stopsMainContainer excludes the native sidecars, which the kubelet also stops when the other containers have ended by themselves.
func (e *event) stopsMainContainer() bool {
	return e.stopsContainer() && !strings.HasPrefix(e.InvolvedObject.FieldPath, "spec.initContainers")
}

// restartReason returns a phrase that says why the kubelet has restarted a container whose pod was changed, or "".
func (e *event) restartReason() string {
	switch {
	case e.Reason != "Killing":
		return ""
	case strings.Contains(e.Message, "resize requires restart"):
		return "for a resize"
	case strings.Contains(e.Message, "definition changed"):
		return "after its container was changed in place"
	}
	return ""
}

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
