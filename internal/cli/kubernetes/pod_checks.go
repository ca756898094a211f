package kubernetes

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
)

// acceptance checks that the API server accepts the pod with the sidecar.
func (t *trial) acceptance() finding {
	switch {
	case t.small && t.result == nil:
		return failing(quotaTodo,
			"a copy of the pod is rejected even with minimal requests for its other containers: %v", t.refusal)
	case t.small:
		return passing("a copy of the pod exceeds a quota while the original is running (%v), but a replacement would fit: "+
			"a copy with minimal requests for the other containers is accepted", t.refusal)
	case t.refusal == nil && t.added:
		return passing("the API server accepts a copy of the pod with the sidecar injected")
	case t.refusal == nil:
		return passing("the API server accepts an unmodified copy of the pod")
	case strings.Contains(t.refusal.Error(), dryRunUnsupported):
		return unknown("ask the webhook's owner whether it admits the sidecar", "%v", t.refusal)
	case t.plain != nil:
		return failing("the pod is also rejected without the sidecar; "+remedy(t.plain), "%v", t.refusal)
	}
	return failing("the pod is accepted without the sidecar; "+remedy(t.refusal), "%v", t.refusal)
}

// dryRunUnsupported appears in the API server's error when a webhook that may have side effects would have to be called
// in a dry run.
const dryRunUnsupported = "does not support dry run"

const quotaTodo = "raise the quota by the sidecars' resources, or lower the chart's size or resources value"

// remedy returns advice for err, the error with which the API server rejected a pod.
func remedy(err error) string {
	text := err.Error()
	for _, r := range []struct{ sign, todo string }{
		{"exceeded quota", quotaTodo},
		{"violates PodSecurity", "the message lists the offending fields; the chart sets the fields of the kraftside container, " +
			"and the rest belong to the broker"},
		{"security context constraint", "the pod's service account needs a security context constraint that allows " +
			"the pod; on OpenShift, set the chart's runAsUser to 0"},
		{"admission webhook", "ask the webhook's owner to allow the pod"},
		{"usage per", "adjust the chart's resources to fit the namespace's LimitRange"},
		{"limit to request ratio", "adjust the chart's resources to fit the namespace's LimitRange"},
	} {
		if strings.Contains(text, r.sign) {
			return r.todo
		}
	}
	return "see the message for the reason"
}

// notInjectedAdvice is the advice that preflight gives when an injection policy did not inject the sidecar.
const notInjectedAdvice = "the policy was only just installed, or it failed on this pod: " +
	"check that the broker mounts its data " +
	"where the chart's flavour expects it, and that the pod has the volume named in state.volume"

// sidecar checks that the pod gets the sidecar as a native sidecar container. Kubernetes starts a pod's containers only
// after its init containers exit, unless they have restartPolicy Always (KEP-753). A tool built on an older API
// silently drops that field, and the broker would then wait forever for the sidecar to exit.
func (t *trial) sidecar() finding {
	c := t.pod.sidecar()
	if t.result != nil && t.result.sidecar() != nil {
		c = t.result.sidecar()
	}
	live := t.pod.sidecar() != nil
	switch {
	case t.result == nil:
		return unknown("", "not checked: the API server rejects the pod")
	case c == nil && t.expected:
		return failing(notInjectedAdvice, "init container %s is not injected", containerName)
	case c == nil:
		return failing("see the policy check", "init container %s is not injected", containerName)
	case !t.added && t.expected:
		return failing(notInjectedAdvice,
			"the running pod has init container %s, but it would not be injected into a replacement pod", containerName)
	case !isNative(c) || live && !isNative(t.pod.sidecar()):
		return failing("the tool that created the pod uses an older API and drops the field. Do not roll the broker: "+
			"the sidecar would run as an ordinary init container that never exits, and the broker would not start",
			"init container %s does not have restartPolicy Always", containerName)
	case !slices.Contains(slices.Concat(c.Command, c.Args), "--follow-config"):
		return failing("add it: without the supervisor, every exit of the sidecar makes the broker unready",
			"init container %s does not run with --follow-config", containerName)
	case c.StartupProbe != nil || c.ReadinessProbe != nil || c.LivenessProbe != nil:
		return failing("remove it: a failing probe makes the broker unready", "init container %s has a probe",
			containerName)
	case t.added && live:
		return passing("init container %s with restartPolicy Always; the running pod already has it", containerName)
	case t.added:
		return passing("init container %s with restartPolicy Always; the running pod does not have it yet",
			containerName)
	}
	return passing("init container %s with restartPolicy Always, already in the running pod", containerName)
}

// kafkaPorts are Kafka's default broker and controller ports.
var kafkaPorts = []int32{9092, 9093}

// ports checks that the sidecar's ports are free, because a pod's containers share one network namespace.
func (p *pod) ports() finding {
	own := p.sidecar().Ports
	switch {
	case len(own) == 0 && p.Spec.HostNetwork:
		return unknown("check that no process on the nodes uses these ports",
			"the pod uses the host network, so the chart's ports are opened on the node")
	case len(own) == 0:
		return unknown("", "the sidecar declares no ports")
	}
	var numbers []string
	for _, port := range own {
		if by := p.holder(port.ContainerPort); by != "" {
			return failing("choose another port in the chart's ports value", "%d is already used by %s",
				port.ContainerPort, by)
		}
		if where := p.mentions(port.ContainerPort); where != "" {
			return failing("if something listens on this port, choose another in the chart's ports value: the "+
				"sidecar starts first, so the broker would find the port in use", "%d appears in %s",
				port.ContainerPort, where)
		}
		numbers = append(numbers, strconv.Itoa(int(port.ContainerPort)))
	}
	if p.Spec.HostNetwork {
		return unknown("check that no process on the nodes uses these ports", "%s: the pod uses the host network",
			strings.Join(numbers, ", "))
	}
	return passing("%s: not declared by any other container", strings.Join(numbers, ", "))
}

// holder describes what else in the pod uses the port, or returns "" if nothing does.
func (p *pod) holder(port int32) string {
	for _, c := range slices.Concat(p.Spec.InitContainers, p.Spec.Containers) {
		if c.Name != containerName &&
			slices.ContainsFunc(c.Ports, func(taken corev1.ContainerPort) bool { return taken.ContainerPort == port }) {
			return "container " + c.Name
		}
	}
	if slices.Contains(kafkaPorts, port) {
		return "Kafka, by default"
	}
	return ""
}

// prometheusPort is the default Prometheus port of the OpenTelemetry Java agent.
const prometheusPort = 9464

// mentions returns a description of where the port number appears in another container's arguments or environment, or
// "" if it does not appear. An agent in the broker's JVM may listen on a port that the pod does not declare.
func (p *pod) mentions(port int32) string {
	number := regexp.MustCompile(`(^|[^0-9.])` + strconv.Itoa(int(port)) + `([^0-9.]|$)`)
	for _, c := range slices.Concat(p.Spec.InitContainers, p.Spec.Containers) {
		if c.Name == containerName {
			continue
		}
		if slices.ContainsFunc(slices.Concat(c.Command, c.Args), number.MatchString) {
			return "the arguments of container " + c.Name
		}
		portSet := slices.ContainsFunc(c.Env, func(e corev1.EnvVar) bool {
			return e.Name == "OTEL_EXPORTER_PROMETHEUS_PORT"
		})
		for _, e := range c.Env {
			byDefault := port == prometheusPort && !portSet && e.Name == "OTEL_METRICS_EXPORTER" &&
				strings.Contains(e.Value, "prometheus")
			if byDefault || number.MatchString(e.Value) {
				return fmt.Sprintf("environment variable %s of container %s", e.Name, c.Name)
			}
		}
	}
	return ""
}

// userAdvice is the advice that preflight gives when the sidecar and the broker run with different UIDs.
const userAdvice = "Kafka snapshots are readable only by their owner: set the chart's runAsUser to the broker's UID"

// user checks that the sidecar's UID allows it to read the broker's files.
func (t *trial) user(f Flavour) finding {
	broker := t.result.container(f.Container)
	if broker == nil || !sharesVolume(t.result.sidecar(), broker) {
		return passing("the sidecar does not read the broker's files")
	}
	reads, given := effectiveUser(&t.result.Pod, t.result.sidecar())
	if uid := runningUser(t.pod.Status.InitContainerStatuses, containerName); !given && uid != nil {
		reads, given = *uid, true
	}
	writes, source := t.brokerUser(f)
	switch {
	case source == "" && !given:
		return unknown(userAdvice, "the pod sets no UID for either container, so their images determine the UIDs")
	case source == "":
		return unknown(userAdvice+"; to find it, run id -u with kubectl exec",
			"the sidecar has UID %d, but the pod sets no UID for the broker, so its image determines the UID", reads)
	case !given:
		return unknown(userAdvice, "the broker has UID %d, but the pod sets no UID for the sidecar", writes)
	case reads != writes:
		return failing(userAdvice, "the sidecar has UID %d, but the broker has UID %d (%s)", reads, writes, source)
	}
	return passing("UID %d, same as the broker (%s)", reads, source)
}

// brokerUser returns the broker's UID and how it was determined. source is empty if the UID is unknown.
func (t *trial) brokerUser(f Flavour) (uid int64, source string) {
	if uid := runningUser(t.pod.Status.ContainerStatuses, f.Container); uid != nil {
		return *uid, "from the running container"
	}
	if uid, given := effectiveUser(&t.result.Pod, t.result.container(f.Container)); given {
		return uid, "from the pod spec"
	}
	if f.User != nil {
		return *f.User, "image default for " + f.Name
	}
	return 0, ""
}

// runningUser returns the UID that the kubelet reports for a container, or nil.
func runningUser(statuses []corev1.ContainerStatus, name string) *int64 {
	for _, s := range statuses {
		if s.Name == name && s.User != nil && s.User.Linux != nil {
			return &s.User.Linux.UID
		}
	}
	return nil
}

// effectiveUser returns the UID that the pod spec sets for a container, if any.
func effectiveUser(p *corev1.Pod, c *corev1.Container) (uid int64, given bool) {
	if s := c.SecurityContext; s != nil && s.RunAsUser != nil {
		return *s.RunAsUser, true
	}
	if s := p.Spec.SecurityContext; s != nil && s.RunAsUser != nil {
		return *s.RunAsUser, true
	}
	return 0, false
}

func sharesVolume(a, b *corev1.Container) bool {
	return slices.ContainsFunc(a.VolumeMounts, func(m corev1.VolumeMount) bool {
		return slices.ContainsFunc(b.VolumeMounts, func(n corev1.VolumeMount) bool {
			return m.Name == n.Name && !isToken(m)
		})
	})
}

// isToken reports whether m is the service account token mount, which the API server adds to every container.
func isToken(m corev1.VolumeMount) bool {
	return strings.HasPrefix(m.MountPath, "/var/run/secrets/kubernetes.io/serviceaccount")
}

// nodeID checks that the sidecar gets a valid, unique node ID.
func (e *preflightRun) nodeID(t *trial) finding {
	id := t.nodeID()
	broker := t.result.container(e.b.Flavour.Container)
	switch n, err := strconv.ParseInt(id, 10, 32); {
	case id == "" && broker != nil && sharesVolume(t.result.sidecar(), broker):
		return passing("each sidecar reads the node ID from its broker's disk")
	case id == "":
		return unknown("set node-id for the sidecar", "the sidecar's environment has no node ID")
	case err != nil || n < 0:
		return failing("the chart's flavour or custom.nodeIdOffset does not match these pods",
			"%q is not a valid node ID", id)
	}
	for _, other := range e.trials {
		if other != t && other.nodeID() == id {
			return failing("the chart's flavour or custom.nodeIdOffset does not match these pods",
				"node ID %s is also used by %s", id, other.pod.Name)
		}
	}
	all := make([]string, 0, len(e.trials))
	for _, one := range e.trials {
		all = append(all, cmp.Or(one.nodeID(), "?"))
	}
	return passing("distinct: %s", abbreviate(all))
}

// nodeID returns the node ID that the sidecar gets from its environment or a pod label, or "" if there is none.
func (t *trial) nodeID() string {
	if t.result == nil || t.result.sidecar() == nil {
		return ""
	}
	for _, v := range t.result.sidecar().Env {
		if v.Name != "KRAFTSIDE_NODE_ID" {
			continue
		}
		if v.ValueFrom == nil || v.ValueFrom.FieldRef == nil {
			return v.Value
		}
		label, _ := strings.CutPrefix(v.ValueFrom.FieldRef.FieldPath, "metadata.labels['")
		return t.pod.Labels[strings.TrimSuffix(label, "']")]
	}
	return ""
}
