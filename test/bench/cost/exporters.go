package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"text/tabwriter"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/kraftside/kraftside/test/bench/process"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

// exporter is a program in one of its modes, and its results.
type exporter struct {
	name  string
	ready string // the path that shows that the program has started
	start func(ctx context.Context, dir string) (*process.Sidecar, error)

	// These hold one value per run.
	cpu, peakMiB, peakSumMiB, anonymousMiB, mappedMiB, scrapeMs, series []float64
}

// exporters returns the sidecars, and the other programs that were given. The first of -programs also runs with
// notifications, and with per-partition series.
func exporters(cluster *realkafka.Cluster, webhookFile string) (all []*exporter) {
	sidecar := func(name, binary string, flags ...string) {
		all = append(all, &exporter{name: name, ready: "/metrics", start: func(ctx context.Context, dir string) (*process.Sidecar, error) {
			kafka := process.Kafka(cluster.Bootstrap(), cluster.ControllerBootstrap())
			return startSidecar(ctx, binary, dir, append(kafka, flags...)...)
		}})
	}
	for i, binary := range strings.Split(*programs, ",") {
		if sidecar(filepath.Base(binary), binary); i == 0 {
			sidecar(filepath.Base(binary)+", notifying", binary, "--notify.webhook.url-file", webhookFile)
			sidecar(filepath.Base(binary)+", per partition", binary, "--lag.metrics.partitions", "kafka-exporter")
		}
	}
	other := func(name, binary, ready string, configure func(cmd *exec.Cmd, host, port string)) {
		if binary == "" {
			return
		}
		all = append(all, &exporter{name: name, ready: ready, start: func(ctx context.Context, dir string) (*process.Sidecar, error) {
			binary, err := install(binary, dir)
			if err != nil {
				return nil, err
			}
			ports, err := realkafka.FreePorts(1)
			if err != nil {
				return nil, err
			}
			cmd, host, port := exec.CommandContext(ctx, binary), "127.0.0.1", fmt.Sprint(ports[0])
			configure(cmd, host, port)
			return process.StartOther(cmd, net.JoinHostPort(host, port))
		}})
	}
	for _, mode := range []string{"adminApi", "offsetsTopic"} {
		other("kminion, "+mode, *kminion, "/metrics", func(cmd *exec.Cmd, host, port string) {
			cmd.Env = []string{
				"KAFKA_BROKERS=" + cluster.Bootstrap()[0], "MINION_CONSUMERGROUPS_SCRAPEMODE=" + mode,
				"EXPORTER_HOST=" + host, "EXPORTER_PORT=" + port,
			}
		})
	}
	other("kafka_exporter", *kafkaExporter, "/healthz", func(cmd *exec.Cmd, host, port string) {
		cmd.Args = append(cmd.Args, "--kafka.server", cluster.Bootstrap()[0], "--web.listen-address", net.JoinHostPort(host, port))
	})
	return all
}

// compareExporters prints the medians of each exporter for n groups. Each run has a new broker and new processes.
func compareExporters(ctx context.Context, dir string, n int) error {
	var results []*exporter
	webhook := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer webhook.Close()
	webhookFile := dir + "-webhook"
	if err := os.WriteFile(webhookFile, []byte(webhook.URL), 0o600); err != nil {
		return err
	}
	for run := range runs {
		err := withGroups(ctx, dir, n, func(cluster *realkafka.Cluster, l *load) error {
			all := exporters(cluster, webhookFile)
			if run == 0 {
				results = all
			}
			for i, e := range all {
				results[i].start = e.start
			}
			return sideBySide(ctx, dir, l, results)
		})
		if err := errors.Join(err, os.RemoveAll(dir)); err != nil {
			return err
		}
	}
	w := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
	fmt.Fprintf(w, "%d groups\t%% of a core\tpeak RSS\tplain sum\tanonymous\tfile-backed\tscrape, ms\tseries\tCPU in each run\n", n)
	for _, e := range results {
		fmt.Fprintf(w, "%s\t%.2f\t%.1f\t%.1f\t%.1f\t%.1f\t%.0f\t%.0f\t%.2f\n", e.name, 100*median(e.cpu), median(e.peakMiB),
			median(e.peakSumMiB), median(e.anonymousMiB), median(e.mappedMiB), median(e.scrapeMs), median(e.series), percentages(e.cpu))
	}
	fmt.Fprintln(w, "Memory is in MiB. Pages that a supervisor shares with its worker count once, but twice in the plain sum.")
	fmt.Fprintln(w, "Anonymous and file-backed memory are the highest of one sample per second.")
	return w.Flush()
}

// sideBySide runs all exporters under load, and appends one result to each.
func sideBySide(ctx context.Context, dir string, l *load, all []*exporter) error {
	ctx, cancel := context.WithCancel(ctx) // kills the processes
	defer cancel()
	processes := make([]*process.Sidecar, len(all))
	for i, e := range all {
		p, err := e.start(ctx, filepath.Join(dir, fmt.Sprint("store-", i)))
		if err == nil {
			defer p.Stop() // the exit status is irrelevant, and not every exporter exits cleanly
			err = p.Await(ctx, 5*time.Minute, time.Second, e.ready)
		}
		if err != nil {
			return fmt.Errorf("start %s: %w", e.name, err)
		}
		processes[i] = p
	}
	loaded, stopLoad := context.WithCancel(ctx)
	stopped := l.start(loaded)
	progress("warming up for %s, and then measuring for %s", *warmUp, *duration)
	var measuring errgroup.Group
	for i, e := range all {
		measuring.Go(func() error {
			// Stagger the scrapes, so that they compete less for the CPU.
			time.Sleep(*warmUp + scrapeEvery*time.Second*time.Duration(i)/time.Duration(len(all)))
			return e.measure(ctx, processes[i])
		})
	}
	err := measuring.Wait()
	stopLoad()
	return errors.Join(err, stopped())
}

// measure scrapes a process for the duration of a run. A scrape that overruns the interval delays the next one. Only
// the first scrape may outlast the run.
func (e *exporter) measure(ctx context.Context, p *process.Sidecar) error {
	before, err := p.Usage()
	if err != nil {
		return err
	}
	var scrapes []float64
	var body []byte
	began, tick := time.Now(), time.Tick(scrapeEvery*time.Second)
	run, stop := context.WithTimeout(ctx, *duration)
	defer stop()
	highest := sampleMemory(p)
	defer highest()
	for limit := ctx; time.Since(began) < *duration; limit = run {
		at := time.Now()
		response, err := p.Get(limit, "/metrics")
		if errors.Is(err, context.DeadlineExceeded) {
			break
		} else if err != nil {
			return fmt.Errorf("scrape %s: %w", e.name, err)
		}
		body, scrapes = response, append(scrapes, float64(time.Since(at).Milliseconds()))
		select {
		case <-tick:
		case <-run.Done():
		}
	}
	anonymous, mapped := highest()
	after, err := p.Usage()
	e.cpu = append(e.cpu, float64(after.CPU-before.CPU)/float64(time.Since(began)))
	e.peakMiB, e.scrapeMs = append(e.peakMiB, float64(after.Peak)/(1<<20)), append(e.scrapeMs, median(scrapes))
	e.peakSumMiB = append(e.peakSumMiB, float64(after.PeakSum)/(1<<20))
	e.anonymousMiB = append(e.anonymousMiB, float64(anonymous)/(1<<20))
	e.mappedMiB = append(e.mappedMiB, float64(mapped)/(1<<20))
	e.series = append(e.series, float64(bytes.Count(body, []byte("\n"))-bytes.Count(body, []byte("\n#"))-1))
	return err
}

// sampleMemory samples a process until highest is first called. Linux records the peak of the total only.
func sampleMemory(p *process.Sidecar) (highest func() (anonymous, mapped int64)) {
	var anonymous, mapped int64
	stop := make(chan struct{})
	go func() {
		for tick := time.Tick(time.Second); ; {
			if u, err := p.Usage(); err == nil { // the caller's last reading reports a process that has exited
				anonymous, mapped = max(anonymous, u.Resident-u.Mapped), max(mapped, u.Mapped)
			}
			select {
			case <-tick:
			case stop <- struct{}{}:
				return
			}
		}
	}()
	return sync.OnceValues(func() (int64, int64) {
		<-stop
		return anonymous, mapped
	})
}

func median(values []float64) float64 { return slices.Sorted(slices.Values(values))[len(values)/2] }

func percentages(fractions []float64) (all []float64) {
	for _, f := range fractions {
		all = append(all, 100*f)
	}
	return all
}
