//go:build !beside

package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/answer"
	"github.com/kraftside/kraftside/internal/cli/workload"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/logs/serverlog"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

// This file adds a broker's pod and log to the answer about that broker. Both are read on the user's machine.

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

func (p *podsFlags) addBrokerPod(ctx context.Context, e *answer.SubjectExplanation, clock humanize.Clock) error {
	pod := p.findBroker(ctx, workload.Broker{ID: e.Subject.Name, Hosts: e.Hosts, Clock: clock})
	pod.AddTo(&e.Answer, e.Diagnosis.Problem())
	e.Pod = pod
	return nil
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

// addStatus quotes what one log says about its broker's last run. Nothing ties the file to the broker or the outage, so it is no cause.
func (b *brokerLogFlags) addStatus(stdin io.Reader, e *answer.SubjectExplanation) error {
	if len(b.paths) > 1 {
		return cli.Errorf(cli.BadUsage, "explain: --broker takes one --broker-log, with that broker's latest lines")
	}
	r := stdin
	if b.paths[0] != "-" {
		file, err := os.Open(b.paths[0])
		if err != nil {
			return cli.Errorf(cli.BadUsage, "explain: --broker-log: %w", err)
		}
		defer file.Close()
		r = file
	}
	log, err := serverlog.ReadStatus(r)
	if err != nil {
		return cli.Errorf(cli.BadUsage, "explain: --broker-log: %w", err)
	}
	a, f := &e.Answer, log.Failure
	switch {
	case log.Recovery.Total > 0 && f.At < log.StartedAt:
		a.Log = fmt.Sprintf("The log ends during recovery, with %d of %d logs loaded. A restart would start over.", log.Recovery.Done, log.Recovery.Total)
	case f.Exception == "":
		a.LogNotes = append(a.LogNotes, "The broker's log has no known error in its last two runs.")
		return nil
	case f.At < log.StartedAt:
		a.Log = "The run before the log's last one had this error:"
	default:
		a.Log = "The log's last run had this error:"
	}
	a.Quote = nil
	if f.Exception != "" {
		a.Quote = []string{humanize.Escape(f.Exception)}
	}
	return nil
}
