package kubernetes

import (
	"cmp"
	"context"
	"maps"
	"net"
	"slices"
	"strconv"

	"go.yaml.in/yaml/v3"
	corev1 "k8s.io/api/core/v1"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

// These are the names that the Helm chart gives to the sidecar's HTTP port and configuration volume.
const (
	httpPort     = "ks-http"
	configVolume = "kraftside-config"
)

// endpoint is the HTTP port of a sidecar.
type endpoint struct {
	pod, configMap string
	port           int32
	ready          bool
}

// endpointOf returns the endpoint of the sidecar in p, which is a broker pod or a standalone kraftside pod.
func endpointOf(p *corev1.Pod) (e endpoint, found bool) {
	containers := slices.Concat(p.Spec.InitContainers, p.Spec.Containers)
	at := slices.IndexFunc(containers, func(c corev1.Container) bool { return c.Name == containerName })
	if at < 0 {
		return e, false
	}
	e.pod, e.port = p.Name, httpPortOf(&containers[at])
	for _, v := range p.Spec.Volumes {
		if v.Name == configVolume && v.ConfigMap != nil {
			e.configMap = v.ConfigMap.Name
		}
	}
	// Check the container rather than the pod: a sidecar is needed most when its broker is not ready.
	statuses := slices.Concat(p.Status.InitContainerStatuses, p.Status.ContainerStatuses)
	e.ready = p.DeletionTimestamp == nil && slices.ContainsFunc(statuses, func(s corev1.ContainerStatus) bool {
		return s.Name == containerName && s.Ready
	})
	return e, e.port != 0 && e.configMap != ""
}

// httpPortOf returns the HTTP port of a sidecar container, or 0 if it is unknown. With host networking, the injection
// policy declares no ports, so only the listen address has it.
func httpPortOf(c *corev1.Container) int32 {
	for _, port := range c.Ports {
		if port.Name == httpPort {
			return port.ContainerPort
		}
	}
	var port string
	for _, v := range c.Env { // the last definition wins
		if v.Name == "KRAFTSIDE_HTTP_LISTEN" {
			_, port, _ = net.SplitHostPort(v.Value) // an invalid address leaves the port empty
		}
	}
	number, err := strconv.ParseUint(port, 10, 16)
	if err != nil {
		return 0
	}
	return int32(number)
}

// sidecars returns the namespace's sidecars by Kafka cluster name. The name comes from the sidecar configuration,
// because pod labels differ between operators.
func (c *Cluster) sidecars(ctx context.Context) (map[string][]endpoint, error) {
	all, err := list[corev1.Pod](ctx, c.in(pods), "")
	if err != nil {
		return nil, err
	}
	byCluster, names := make(map[string][]endpoint), make(map[string]string)
	for _, p := range all {
		e, found := endpointOf(p)
		if !found {
			continue
		}
		if names[e.configMap] == "" {
			if names[e.configMap], err = c.clusterName(ctx, e.configMap); err != nil {
				return nil, err
			}
		}
		byCluster[names[e.configMap]] = append(byCluster[names[e.configMap]], e)
	}
	return byCluster, nil
}

// clusterName returns the cluster-name setting from a ConfigMap, or the ConfigMap's name if it is not set.
func (c *Cluster) clusterName(ctx context.Context, configMap string) (string, error) {
	var settings struct {
		Name string `yaml:"cluster-name"`
	}
	m, err := get[corev1.ConfigMap](ctx, c.in(configMaps), configMap)
	if err == nil {
		_ = yaml.Unmarshal([]byte(m.Data["kraftside.yaml"]), &settings) // broken settings must not hide other clusters
	} else if !isAbsent(err) {
		return "", err
	}
	return cmp.Or(settings.Name, configMap), nil
}

// readySidecars returns the ready sidecars of the named Kafka cluster, or an error if none is ready. cluster may be
// empty if the namespace has only one Kafka cluster.
func (c *Cluster) readySidecars(ctx context.Context, cluster string) ([]endpoint, error) {
	byCluster, err := c.sidecars(ctx)
	if err != nil {
		return nil, failed("find the sidecars in namespace "+humanize.Name(c.namespace), err)
	}
	names := slices.Sorted(maps.Keys(byCluster))
	switch {
	case len(names) == 0:
		return nil, cli.Errorf(cli.Failed,
			"no pod in namespace %s has a sidecar; check the target's context and namespace", humanize.Name(c.namespace))
	case cluster == "" && len(names) == 1:
		cluster = names[0]
	case cluster == "" || byCluster[cluster] == nil:
		return nil, cli.Errorf(cli.BadUsage,
			"the sidecars in namespace %s belong to %s; add the target again with one of these names as --cluster",
			humanize.Name(c.namespace), abbreviate(names))
	}
	example := byCluster[cluster][0].pod
	if ready := slices.DeleteFunc(byCluster[cluster], func(e endpoint) bool { return !e.ready }); len(ready) > 0 {
		return ready, nil
	}
	return nil, cli.Errorf(cli.Failed, "cluster %s has no ready sidecar; see kubectl logs -n %s %s -c %s",
		humanize.Name(cluster), humanize.Name(c.namespace), humanize.Name(example), containerName)
}
