package command

import (
	"cmp"
	"context"
	"net/http"

	"github.com/spf13/cobra"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/ask"
	"github.com/kraftside/kraftside/internal/cli/target"
	"github.com/kraftside/kraftside/internal/cli/workload"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

// podsFlags holds the flags that add what Kubernetes knows about a group's consumers.
type podsFlags struct {
	isOn     bool
	workload string
	place    target.Pods

	choice workload.Choice
	source *source
}

// podsFlagNames lists the flags that podsFlags adds.
var podsFlagNames = []string{"pods", "workload", "namespace", "context", "kubeconfig"}

func (p *podsFlags) addFlags(c *cobra.Command, s *source, withWorkload bool) {
	f := c.Flags()
	p.source = s
	f.BoolVar(&p.isOn, "pods", false, "also use the consumers' pods, events and logs, which are read with your kubeconfig")
	if withWorkload {
		f.StringVar(&p.workload, "workload", "", "use the pods of `WORKLOAD`, such as deploy/billing or app=billing (default: find them)")
	}
	addPodsPlace(c, &p.place, "")
}

// addPodsPlace adds the flags that say where the consumers run.
func addPodsPlace(c *cobra.Command, place *target.Pods, prefix string) {
	f := c.Flags()
	f.StringSliceVarP(&place.Namespaces, prefix+"namespace", map[string]string{"": "n"}[prefix], nil,
		"`NAMESPACE` of the consumers; can be repeated (default: all that you may view)")
	f.StringVar(&place.Context, prefix+"context", "", "`NAME` of the consumers' kubeconfig context")
	f.StringVar(&place.Kubeconfig, prefix+"kubeconfig", "", "kubeconfig `FILE` for the consumers' cluster")
}

// check reports a mistake before anything is queried.
func (p *podsFlags) check(c *cobra.Command) (err error) {
	fail := func(format string, args ...any) error { return cli.Errorf(cli.BadUsage, c.Name()+": "+format, args...) }
	if c.Flags().Changed("workload") {
		if p.choice, err = workload.ParseChoice(p.workload); err != nil {
			return fail("--workload: %w", err)
		}
		p.isOn = true
	}
	for _, name := range podsFlagNames[1:] {
		if c.Flags().Changed(name) && !p.isOn {
			return fail("--%s says where the consumers' pods are, so it requires --pods", name)
		}
	}
	if p.isOn && p.source != nil && p.source.isFiles() {
		return fail("--pods shows the pods as they are now, so it cannot be used when reading files")
	}
	return nil
}

// recordedAPI is the path under which the demo serves its recording of Kubernetes.
const recordedAPI = "/kubernetes"

// cluster returns where the consumers run. By default, that is where the target says, or else where its sidecars run.
func (p *podsFlags) cluster(a *openSource) (*workload.Cluster, error) {
	if client, isClient := a.querier.(*ask.Client); isClient && !a.end().IsZero() && p.place.Kubeconfig == "" {
		return &workload.Cluster{Client: http.DefaultClient, URL: client.URL() + recordedAPI, Context: "demo", Namespaces: p.place.Namespaces}, nil
	}
	place := p.place
	if t, err := p.source.chosen(); err == nil && len(p.source.oneShot.bootstrap) == 0 {
		if place.Kubeconfig == "" {
			place.Kubeconfig, place.Context = t.Pods.Kubeconfig, cmp.Or(place.Context, t.Pods.Context)
		}
		if place.Kubeconfig == "" && t.Pods.Context == "" {
			place.Kubeconfig, place.Context = t.Kubernetes.Kubeconfig, cmp.Or(place.Context, t.Kubernetes.Context)
		}
		if len(place.Namespaces) == 0 {
			place.Namespaces = t.Pods.Namespaces
		}
	}
	return connectToPods(place)
}

// find returns the workload, or else a report that says why there is none. Both are nil without the flag.
func (p *podsFlags) find(ctx context.Context, a *openSource, s *workload.Subject) (*workload.Workload, *workload.Report) {
	if !p.isOn {
		return nil, nil
	}
	cluster, err := p.cluster(a)
	var w *workload.Workload
	if err == nil {
		w, err = workload.Find(ctx, cluster, s, p.choice)
	}
	if err != nil {
		return nil, &workload.Report{NotUsed: humanize.Escape(err.Error())}
	}
	return w, nil
}
