package kubernetes

import (
	"context"
	"fmt"
	"strings"

	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"

	"github.com/kraftside/kraftside/internal/supervisor"
)

// workerFailure returns an error if the worker in a pod's current sidecar container has failed. The supervisor hides that
// from the kubelet, so only the log shows it. It returns nil if the log cannot be read, because permission to patch pods
// does not imply permission to read their logs.
func (c *Cluster) workerFailure(ctx context.Context, pod string) error {
	client, err := rest.UnversionedRESTClientFor(dynamic.ConfigFor(c.config))
	if err != nil {
		return nil
	}
	log, _ := client.Get().AbsPath("api/v1/namespaces", c.namespace, "pods", pod, "log").
		Param("container", containerName).Param("tailLines", "200").Param("limitBytes", "1000000").DoRaw(ctx)
	for line := range strings.Lines(string(log)) {
		if strings.Contains(line, `"`+supervisor.WorkerDownMessage+`"`) {
			return fmt.Errorf("the sidecar's worker failed with the new image: %.400s", strings.TrimSpace(line))
		}
	}
	return nil
}
