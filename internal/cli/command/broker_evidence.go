//go:build !beside

package command

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/workload"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

// This file finds a broker's pod, with the user's kubeconfig.

// findBroker looks where the target's sidecars run, unless the flags say otherwise.
func (p *podsFlags) findBroker(ctx context.Context, b workload.Broker) *workload.BrokerPod {
	place := p.place
	if t, err := p.source.chosen(); err == nil && len(p.source.oneShot.bootstrap) == 0 {
		if place.Kubeconfig == "" {
			place.Kubeconfig = t.Kubernetes.Kubeconfig
			place.Context = cmp.Or(place.Context, t.Kubernetes.Context)
		}
		if len(place.Namespaces) == 0 && t.Kubernetes.Namespace != "" {
			place.Namespaces = []string{t.Kubernetes.Namespace}
		}
		b.Cluster = t.Kubernetes.Cluster
	}
	cluster, err := connectToPods(place)
	if err != nil {
		return &workload.BrokerPod{NotUsed: humanize.Escape(err.Error())}
	}
	return workload.FindBroker(ctx, cluster, b)
}

// withBrokerPod adds a broker's pod to the error that the cluster cannot be queried, which is likely if all brokers are failing.
func (p *podsFlags) withBrokerPod(ctx context.Context, err error, broker subject.ID) error {
	if code := cli.ExitCode(err); code == cli.BadUsage || code == cli.NotFound {
		return err
	}
	pod := p.findBroker(ctx, workload.Broker{ID: broker.Name, Clock: humanize.Clock{Now: time.Now(), Zone: time.Local}})
	if pod.NotUsed != "" {
		return err
	}
	details := []string{pod.State}
	if pod.LastRun != nil && pod.LastRun.Exception != "" {
		details = append(details, "Its last run logged: "+pod.LastRun.Exception)
	}
	if original, ok := errors.AsType[*cli.Error](err); ok {
		return &cli.Error{Code: original.Code, Err: original.Err, Details: slices.Concat(details, original.Details)}
	}
	return &cli.Error{Code: cli.ExitCode(err), Err: err, Details: details}
}
