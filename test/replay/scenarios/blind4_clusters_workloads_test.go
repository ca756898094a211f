//go:build unix

package scenarios

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/test/harness/groupmember"
	"github.com/kraftside/kraftside/test/harness/jvm"
)

// This file runs the applications of the cluster-wide incidents, and writes their logs.

const (
	fleetSmallMessage   = 200 // bytes
	fleetReportInterval = 30 * time.Second
)

func fleetTimestamp() string { return time.Now().UTC().Format("2006-01-02T15:04:05.000Z ") }

// fleetNote logs a fact for the grader, with its time.
func (s *reproduction) fleetNote(format string, args ...any) {
	s.t.Helper()
	s.t.Logf("%s(minute %.2f) %s: %s", fleetTimestamp(), time.Since(s.origin).Minutes(), s.group, fmt.Sprintf(format, args...))
}

// fleetLog opens an application's log for appending. It is closed when the scenario ends.
func (s *reproduction) fleetLog(name string) *os.File {
	log, err := os.OpenFile(filepath.Join(s.clientLogs, name+".log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	s.must(err)
	s.t.Cleanup(func() { assert.NoError(s.t, log.Close()) })
	return log
}

// fleetReplicas returns replica lists that spread the leaders over the three brokers.
func fleetReplicas(partitions, replicas int) [][]int32 {
	all := make([][]int32, partitions)
	for p := range all {
		for r := range replicas {
			all[p] = append(all[p], int32((p+r)%3+1))
		}
	}
	return all
}

// fleetApplication creates the group's topic with three partitions, and starts a light producer and a consumer.
func (s *reproduction) fleetApplication(latencies *fleetLatencies) {
	s.placeReplicas(s.group, fleetReplicas(3, 3))
	s.fleetProduce(time.Second, fleetSmallMessage, latencies)
	s.fleetConsume()
}

// fleetConsume starts a member that discards the group's topic, and waits until it has committed.
func (s *reproduction) fleetConsume(options ...kgo.Opt) {
	defaults := []kgo.Opt{
		kgo.SeedBrokers(s.Bootstrap()...), kgo.ConsumerGroup(s.group), kgo.ClientID(s.group), kgo.ConsumeTopics(s.group),
		kgo.WithLogger(kgo.BasicLogger(s.fleetLog(s.group), kgo.LogLevelInfo, fleetTimestamp)),
	}
	s.t.Cleanup(groupmember.ForTest(s.t, nil, append(defaults, options...)...).Kill)
	s.awaitCommits(1)
}

// fleetBatchedFetches returns the options of a consumer that does not send a fetch request for every small message.
func fleetBatchedFetches() []kgo.Opt {
	return []kgo.Opt{kgo.FetchMinBytes(64 << 10), kgo.FetchMaxWait(2 * time.Second)}
}

// fleetProduce writes a message to the group's topic at every interval, until stop is called or the scenario ends.
func (s *reproduction) fleetProduce(interval time.Duration, bytes int, latencies *fleetLatencies, options ...kgo.Opt) (stop func()) {
	log := s.fleetLog(s.group + ".producer")
	defaults := []kgo.Opt{
		kgo.ClientID(s.group), kgo.RecordPartitioner(kgo.RoundRobinPartitioner()), kgo.ProducerLinger(0),
		kgo.MaxBufferedBytes(32 << 20), kgo.RecordDeliveryTimeout(2 * time.Minute), // as in the Java producer
		kgo.WithLogger(kgo.BasicLogger(log, kgo.LogLevelInfo, fleetTimestamp)),
	}
	producer := s.newClient(append(defaults, options...)...)
	value := make([]byte, bytes)
	reported := time.Now()
	stop = repeat(s.t.Context(), interval, func(ctx context.Context) {
		sent := time.Now()
		producer.TryProduce(s.t.Context(), &kgo.Record{Topic: s.group, Value: value}, func(_ *kgo.Record, err error) {
			if err == nil {
				latencies.add(time.Since(sent))
			} else if ctx.Err() == nil {
				fmt.Fprintf(log, "%s[ERROR] could not send a message: %v\n", fleetTimestamp(), err)
			}
		})
		if sent.Sub(reported) >= fleetReportInterval {
			count, median := latencies.since(reported)
			fmt.Fprintf(log, "%s[INFO] sent %d messages in %v, median latency %v\n", fleetTimestamp(), count, fleetReportInterval, median)
			reported = sent
		}
	})
	s.t.Cleanup(stop)
	return stop
}

// fleetLatencies collects the times that a producer waited for its acknowledgments. It is safe for concurrent use.
type fleetLatencies struct {
	mu           sync.Mutex
	acknowledged []time.Time
	waited       []time.Duration
}

func (l *fleetLatencies) add(latency time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.acknowledged = append(l.acknowledged, time.Now())
	l.waited = append(l.waited, latency)
}

// since returns the number of messages that were acknowledged since the given time, and their median latency.
func (l *fleetLatencies) since(from time.Time) (count int, median time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	first, _ := slices.BinarySearchFunc(l.acknowledged, from, time.Time.Compare)
	sorted := slices.Sorted(slices.Values(l.waited[first:]))
	if len(sorted) == 0 {
		return 0, 0
	}
	return len(sorted), sorted[len(sorted)/2].Round(time.Millisecond)
}

// fleetInstallJava compiles the Java applications for the cluster's Kafka version, and returns their class path.
func (s *reproduction) fleetInstallJava() string {
	jars, err := jvm.ClassPath(s.t.Context(), s.Version())
	s.must(err)
	script := `javac -proc:none -nowarn -cp '` + jars + `' -d "$DIR" fleet/*.java && cp fleet/log4j2.properties "$DIR"`
	dir := s.install("fleet", script, "fleet/ImportJob.java", "fleet/Publisher.java", "fleet/Reader.java", "fleet/log4j2.properties")
	return dir + string(os.PathListSeparator) + jars
}

// fleetJava starts a Java application on the group's topic. args follow the bootstrap servers and the topic.
func (s *reproduction) fleetJava(log, class string, args ...string) (stop func()) {
	line := []string{"-Xmx128m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", s.fleetInstallJava(), class, s.bootstrap(), s.group}
	return s.fleetRun(log, exec.Command("java", append(line, args...)...))
}

// fleetRun starts an application, and appends its output to a log. stop sends SIGTERM, and waits for the process to exit.
func (s *reproduction) fleetRun(log string, cmd *exec.Cmd) (stop func()) {
	cmd.Stdout = s.fleetLog(log)
	cmd.Stderr = cmd.Stdout
	jvm.DieWithParent(cmd)
	s.must(cmd.Start())
	stop = sync.OnceFunc(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM) // the process may have exited
		_ = cmd.Wait()                          // only reports the signal
	})
	s.t.Cleanup(stop)
	return stop
}
