package workload

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"

	"github.com/kraftside/kraftside/internal/text/humanize"
)

// Choice is the user's choice of a workload. The zero value is none.
type Choice struct {
	namespace, kind, name, selector string
	// group is the API group of a kind that this package cannot list, or "".
	group string
}

var kindNames = map[string]string{
	"deploy": deployment, "deployment": deployment, "sts": statefulSet, "statefulset": statefulSet, "ds": daemonSet, "daemonset": daemonSet,
	"cj": cronJob, "cronjob": cronJob, "job": job, "rs": replicaSet, "replicaset": replicaSet, "po": podKind, "pod": podKind,
	"ro": argoRollout, "rollout": argoRollout, "sps": strimziPodSet, "strimzipodset": strimziPodSet,
}

var objectName = regexp.MustCompile(`^[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?$`)

// ParseChoice parses [NAMESPACE/]KIND/NAME, or a label selector. Any controller can be named as kubectl does, with KIND.GROUP.
func ParseChoice(text string) (c Choice, err error) {
	if strings.ContainsAny(text, "=(!") {
		return Choice{selector: text}, nil
	}
	parts := strings.Split(text, "/")
	if len(parts) == 3 {
		c.namespace, parts = parts[0], parts[1:]
	}
	kind, group, _ := strings.Cut(strings.ToLower(parts[0]), ".") // as in deployment.apps
	c.kind, c.name = cmp.Or(kindNames[kind], kindNames[strings.TrimSuffix(kind, "s")]), parts[len(parts)-1]
	if isCustom(group) && group != groupOf(apiGroups[c.kind]) {
		c.kind, c.group = cmp.Or(c.kind, kind), group
	}
	hasValidNames := objectName.MatchString(c.name) && (c.namespace == "" || objectName.MatchString(c.namespace))
	if len(parts) != 2 || c.kind == "" || !hasValidNames {
		return c, fmt.Errorf("%s is neither [NAMESPACE/]KIND/NAME, such as deploy/billing, nor a label selector, such as app=billing", humanize.Name(text))
	}
	return c, nil
}
