package kubernetes

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"

	"github.com/kraftside/kraftside/internal/platform/supervisor"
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
			return fmt.Errorf("the sidecar's worker failed with the new image: %.400s", failureIn(line))
		}
	}
	return nil
}

// failureField matches a field of the supervisor's log line, as text or as JSON.
var failureField = regexp.MustCompile(`\b(?:cause|detail)(?:=|":)("(?:[^"\\]|\\.)*"|\S+)`)

// failureIn returns the cause and its detail from the supervisor's log line.
func failureIn(line string) string {
	var parts []string
	for _, field := range failureField.FindAllStringSubmatch(line, 2) {
		text, _ := strconv.Unquote(field[1]) // empty if it has no quotes
		parts = append(parts, cmp.Or(text, field[1]))
	}
	return cmp.Or(strings.Join(parts, ", "), "see its log")
}
