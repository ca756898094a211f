package kubernetes

import (
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/kraftside/kraftside/internal/text/humanize"
)

// configuration checks that the sidecar's configuration file and mounted Secrets exist. The chart mounts both as
// optional, so a pod would start without them.
func (c *Cluster) configuration(ctx context.Context, p *pod) finding {
	file, name := p.configFile()
	if name == "" {
		return unknown("", "the sidecar does not load its configuration from a ConfigMap")
	}
	m, err := get[corev1.ConfigMap](ctx, c.in(configMaps), name)
	switch {
	case isAbsent(err):
		return failing("the sidecar would start without configuration: install the chart in the brokers' namespace",
			"ConfigMap %s not found", name)
	case err != nil:
		return unknown("", "%v", err)
	case m.Data[file] == "":
		return failing("the sidecar would start without configuration", "ConfigMap %s has no key %s", name, file)
	}
	for _, secret := range p.mountedSecrets() {
		if f := c.exists(ctx, "Secret", secret); f.result != Pass {
			return f
		}
	}
	return passing("ConfigMap %s contains %s", name, file)
}

// mountedSecrets returns the names of the Secrets that the sidecar mounts.
func (p *pod) mountedSecrets() (names []string) {
	for _, v := range p.Spec.Volumes {
		if v.Secret != nil &&
			slices.ContainsFunc(p.sidecar().VolumeMounts, func(m corev1.VolumeMount) bool { return m.Name == v.Name }) {
			names = append(names, v.Secret.SecretName)
		}
	}
	return names
}

// exists checks that a Secret or ConfigMap exists. It reads only the object's metadata.
func (c *Cluster) exists(ctx context.Context, kind, name string) finding {
	resource := map[string]schema.GroupVersionResource{"Secret": secrets, "ConfigMap": configMaps}[kind]
	_, err := c.metadata.Resource(resource).Namespace(c.namespace).Get(ctx, name, metav1.GetOptions{})
	switch {
	case apierrors.IsNotFound(err):
		return failing("create it, or remove it from the pod template", "%s %s not found", kind, name)
	case err != nil:
		return unknown("", "%v", err)
	}
	return passing("%s %s", kind, name)
}

// configFile returns the key and the name of the ConfigMap that provides the sidecar's --config file.
func (p *pod) configFile() (key, name string) {
	sidecar := p.sidecar()
	for _, arg := range slices.Concat(sidecar.Command, sidecar.Args) {
		file, is := strings.CutPrefix(arg, "--config=")
		if !is {
			continue
		}
		for _, m := range sidecar.VolumeMounts {
			if m.MountPath != path.Dir(file) {
				continue
			}
			for _, v := range p.Spec.Volumes {
				if v.Name == m.Name && v.ConfigMap != nil {
					return path.Base(file), v.ConfigMap.Name
				}
			}
		}
	}
	return "", ""
}

// pullRisk is the message that explains the risk of a sidecar image that has not been pulled yet.
const pullRisk = "the image is pulled before the broker starts, so a failed pull blocks the broker"

// placeholderImage is the chart's default image, which is a placeholder.
const placeholderImage = "kraftside/kraftside"

// image checks that the node already has the sidecar image or can pull it, so that the image does not delay the
// broker's startup.
func (e *preflightRun) image(ctx context.Context, t *trial) finding {
	sidecar := t.result.sidecar()
	there, where := e.c.onNode(ctx, t.pod.Spec.NodeName, sidecar.Image)
	pull := sidecar.ImagePullPolicy
	pulled, tried := e.pulled[t.pod.Spec.NodeName]
	name, _, _ := strings.Cut(strings.ReplaceAll(sidecar.Image, "@", ":"), ":")
	switch {
	case tried && pulled.result != Pass:
		return pulled
	case pull == corev1.PullAlways:
		return failing("set the chart's image.pullPolicy to IfNotPresent, unless the AlwaysPullImages admission "+
			"plugin is overriding it",
			"%s, pulled on every pod start: the broker cannot start while the registry is unreachable", sidecar.Image)
	case tried:
		return pulled
	case there:
		return passing("%s, %s", sidecar.Image, where)
	case name == placeholderImage && where == notListed:
		return failing(pullTodo, "%s is the chart's placeholder image and is not in any registry; %s", sidecar.Image,
			where)
	case pull == corev1.PullNever:
		return failing("load the image onto the node, or set image.pullPolicy to IfNotPresent",
			"%s, which is never pulled; %s", sidecar.Image, where)
	}
	return unknown("run preflight --pull to pull the image onto the nodes before a broker needs it", "%s; %s: %s",
		sidecar.Image, where, pullRisk)
}

const notListed = "not listed on the node"

// onNode reports whether the image is in the named node's image list, which the kubelet may truncate. It also returns a
// phrase that explains the result.
func (c *Cluster) onNode(ctx context.Context, name, image string) (there bool, where string) {
	if name == "" {
		return false, "the pod has not been scheduled yet"
	}
	node, err := get[corev1.Node](ctx, c.objects.Resource(nodes), name)
	if err != nil {
		return false, fmt.Sprintf("cannot list the node's images (%v)", err)
	}
	for _, i := range node.Status.Images {
		if slices.ContainsFunc(i.Names, func(n string) bool { return sameImage(n, image) }) {
			return true, "already on the node"
		}
	}
	return false, notListed
}

// sameImage reports whether two image references are equal after normalization. Runtimes add the default registry to
// the names that they report.
func sameImage(a, b string) bool {
	full := func(ref string) string {
		// As in Docker, the part before the first slash is a registry only if it looks like a host.
		if host, _, _ := strings.Cut(ref, "/"); host == ref || !strings.ContainsAny(host, ".:") && host != "localhost" {
			if host == ref {
				ref = "library/" + ref
			}
			ref = "docker.io/" + ref
		}
		if !strings.Contains(ref[strings.LastIndex(ref, "/"):], ":") {
			ref += ":latest"
		}
		return ref
	}
	return full(a) == full(b)
}

// pullSecrets checks that the pod's image pull Secrets exist.
func (c *Cluster) pullSecrets(ctx context.Context, p *pod) finding {
	if len(p.Spec.ImagePullSecrets) == 0 {
		return passing("none: the image must be public, or the nodes must have registry credentials")
	}
	var names []string
	for _, s := range p.Spec.ImagePullSecrets {
		names = append(names, s.Name)
		if f := c.exists(ctx, "Secret", s.Name); f.result != Pass {
			return f
		}
	}
	return passing("Secret %s", abbreviate(names))
}

// quota checks that the resource quotas can accommodate the sidecars still to be added, as pods are re-created one at a
// time.
func (c *Cluster) quota(ctx context.Context, trials []*trial) finding {
	all, err := list[corev1.ResourceQuota](ctx, c.in(quotas), "")
	if err != nil {
		return unknown("", "%v", err)
	}
	if len(all) == 0 {
		return passing("the namespace has no quotas")
	}
	if slices.ContainsFunc(trials, func(t *trial) bool { return t.result == nil }) {
		return unknown("", "not checked: the API server rejects the pod")
	}
	needs := needed(trials)
	for _, q := range all {
		if len(q.Spec.Scopes) > 0 || q.Spec.ScopeSelector != nil {
			continue // a scoped quota may not apply to these pods; the dry run covers it
		}
		for _, name := range slices.Sorted(maps.Keys(q.Status.Hard)) {
			more, asked := needs[canonical(name)]
			hard, used := q.Status.Hard[name], q.Status.Used[name]
			after := used.DeepCopy()
			after.Add(more)
			if asked && after.Cmp(hard) > 0 {
				return failing(quotaTodo, "%s: %s of %s %s is used, and the sidecars need %s more", q.Name,
					used.String(), hard.String(), name, more.String())
			}
		}
	}
	return passing("the namespace has %s, with enough headroom for the sidecars", humanize.Count(len(all), "quota"))
}

// needed returns the total resource requests and limits of the sidecars that have yet to be added to the broker pods.
func needed(trials []*trial) map[corev1.ResourceName]resource.Quantity {
	needs := make(map[corev1.ResourceName]resource.Quantity)
	for _, t := range trials {
		if t.result == nil || t.result.sidecar() == nil || t.pod.sidecar() != nil {
			continue
		}
		r := t.result.sidecar().Resources
		for prefix, list := range map[string]corev1.ResourceList{"requests.": r.Requests, "limits.": r.Limits} {
			for name, quantity := range list {
				sum := needs[corev1.ResourceName(prefix)+name]
				sum.Add(quantity)
				needs[corev1.ResourceName(prefix)+name] = sum
			}
		}
	}
	return needs
}

// canonical returns the full name of a quota resource: cpu means requests.cpu.
func canonical(name corev1.ResourceName) corev1.ResourceName {
	switch name {
	case corev1.ResourceCPU, corev1.ResourceMemory, corev1.ResourceEphemeralStorage:
		return "requests." + name
	}
	return name
}
