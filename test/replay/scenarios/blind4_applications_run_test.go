//go:build unix

package scenarios

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/groupmember"
)

// waveRun is a scenario of the blind-4-applications batch: its times, its database and its logs.
type waveRun struct {
	report
	database *database
	// asked is the time of the question. The cell has the time of the fault.
	asked minute
	// consumerLog and producerLog are shared by all instances of the application.
	consumerLog, producerLog *waveLog
}

// isWaveRehearsal reports whether -rehearse is set. Unlike the flag, it works while the package is being initialized.
func isWaveRehearsal() bool {
	return slices.ContainsFunc(os.Args, func(arg string) bool { return strings.TrimLeft(arg, "-") == "rehearse" })
}

func newWaveRun(report report, wave faultWave, slot int) *waveRun {
	r := &waveRun{report: report, database: newDatabase(report.t), asked: wave.asked}
	r.begins = wave.begins + minute(slot)*waveStagger
	if *rehearse {
		r.begins = rehearsedWavesBegin + r.begins/60
		if wave == restartWave {
			r.begins = rehearsedWaveRestart
		}
		r.asked = r.begins + rehearsedWaveNotice
	}
	r.consumerLog = r.newLog(r.group)
	r.producerLog = r.newLog(r.group + ".producer")
	return r
}

// inWave returns the play function of the scenario with the given zero-based slot in a wave.
func inWave(wave faultWave, slot int, library string, play func(*waveRun)) func(*reproduction) {
	return asReport(library, func(report report) { play(newWaveRun(report, wave, slot)) })
}

func waveLabel(m minute) string { return fmt.Sprint("m", int(m)) }

// awaitStart waits until the workload is due. Starting it earlier would only cost CPU time and enlarge the recording.
func (r *waveRun) awaitStart() { r.at(r.begins - waveWarmUp) }

// breakNow waits until the fault is due, checks that the group has been working, and marks the beginning of the fault.
func (r *waveRun) breakNow() {
	if *rehearse { // the applications start together, and therefore slowly
		r.awaitCommits(3)
		r.begins = max(r.begins, minute(time.Since(r.origin).Minutes())+0.2)
		r.asked = r.begins + rehearsedWaveNotice
	}
	r.breakAt(r.begins)
	r.note("the fault begins")
}

// ask asks the wave's question when it is due, and returns when it has been answered.
func (r *waveRun) ask() {
	r.at(r.asked)
	r.note("the question is asked")
	r.question(waveLabel(r.asked))
}

// repair calls fix immediately, and waits until the group has caught up.
func (r *waveRun) repair(fix func()) {
	r.note("the repair begins")
	r.repairAt(0, fix, r.group)
	r.note("the group has recovered")
}

// note logs a fact for the grader, with the time.
func (r *waveRun) note(format string, args ...any) {
	r.t.Helper()
	now := time.Now()
	fact := fmt.Sprintf(format, args...)
	r.t.Logf("%s, %s (minute %.1f): %s", r.group, now.UTC().Format(time.TimeOnly), now.Sub(r.origin).Minutes(), fact)
}

// noteLags logs and returns the lag of each partition.
func (r *waveRun) noteLags() []int64 {
	lags := r.lags(r.group)
	r.note("the lags are %v", lags)
	return lags
}

// noteTally logs and returns the numbers of messages that the database missed, and that it stored more than once.
func (r *waveRun) noteTally() (skipped, repeated int) {
	skipped, repeated = r.database.tally()
	r.note("%d messages were skipped, and %d were repeated", skipped, repeated)
	return skipped, repeated
}

// stored returns the number of distinct messages in the database.
func (r *waveRun) stored() int64 {
	r.database.mu.Lock()
	defer r.database.mu.Unlock()
	return int64(len(r.database.stored))
}

// expectAbandoned checks that the group has no members, and a backlog in every partition.
func (r *waveRun) expectAbandoned() {
	r.expectMembers(0)
	assert.Greater(r.t, slices.Min(r.noteLags()), int64(15))
}

// written returns the sum of the topic's log end offsets.
func (r *waveRun) written() (sum int64) {
	ends, err := r.Admin().ListEndOffsets(r.t.Context(), r.group)
	assert.NoError(r.t, err)
	for _, end := range ends[r.group] {
		sum += end.Offset
	}
	return sum
}

// coordinator returns the ID of the broker that coordinates the group.
func (r *waveRun) coordinator() int32 {
	found := r.Admin().FindGroupCoordinators(r.t.Context(), r.group)[r.group]
	assert.NoError(r.t, found.Err)
	return found.NodeID
}

// createOwnTopic creates the scenario's topic, and waits until every broker knows it. A franz-go member never consumes a topic
// that its coordinator did not know when the member joined.
func (r *waveRun) createOwnTopic(partitions int32) {
	r.createTopic(r.group, partitions, 3, nil)
	request := kmsg.NewPtrMetadataRequest()
	request.Topics = []kmsg.MetadataRequestTopic{{Topic: &r.group}}
	for _, id := range everyBroker {
		await.True(r.t, "the brokers know topic "+r.group, func() bool {
			time.Sleep(pollInterval)
			known, err := request.RequestWith(r.t.Context(), r.testCluster.client.Broker(int(id)))
			return err == nil && known.Topics[0].ErrorCode == 0
		})
	}
	time.Sleep(3 * time.Second) // a broker's group coordinator applies the metadata after its metadata cache
}

// newProducer creates the scenario's topic, and returns a producer that sends to the topic by default.
func (r *waveRun) newProducer(partitions int32) *kgo.Client {
	r.createOwnTopic(partitions)
	return r.newClient(kgo.ClientID(r.group+"-producer"), kgo.DefaultProduceTopic(r.group),
		kgo.WithLogger(kgo.BasicLogger(r.producerLog, kgo.LogLevelInfo, nil)))
}

// waveCustomers is the usual number of distinct message keys.
const waveCustomers = 900

// customerRecord returns a JSON message whose key is a customer.
func customerRecord(partition int32, customer, id int) *kgo.Record {
	key := fmt.Append(nil, "customer-", 1000+customer)
	return &kgo.Record{Partition: partition, Key: key, Value: fmt.Appendf(nil, `{"id":%d}`, 100_000+id)}
}

// produceCustomers creates the scenario's topic, and writes one message to each partition at every interval.
func (r *waveRun) produceCustomers(partitions int32, interval time.Duration) *kgo.Client {
	producer := r.newProducer(partitions)
	r.produceSteadily(producer, partitions, interval, waveCustomers)
	return producer
}

// produceSteadily writes one message to each partition at every interval. The number of keys must be a multiple of partitions.
func (r *waveRun) produceSteadily(producer *kgo.Client, partitions int32, interval time.Duration, keys int) {
	sent := 0
	r.every(interval, func(ctx context.Context) {
		for p := range partitions {
			producer.TryProduce(ctx, customerRecord(p, sent%keys, sent), nil)
			sent++
		}
	})
}

// startMember starts a franz-go member of the group. Its number is part of its client ID.
func (r *waveRun) startMember(number int, handle groupmember.Handler, options ...kgo.Opt) *groupmember.Member {
	defaults := []kgo.Opt{
		kgo.SeedBrokers(r.Bootstrap()...), kgo.ConsumerGroup(r.group), kgo.ConsumeTopics(r.group),
		kgo.ClientID(fmt.Sprint(r.group, "-", number)), kgo.WithLogger(kgo.BasicLogger(r.consumerLog, kgo.LogLevelInfo, nil)),
	}
	return groupmember.ForTest(r.t, handle, append(defaults, options...)...)
}

// insert is a groupmember.Handler that stores a record in the database.
func (r *waveRun) insert(ctx context.Context, _ *kgo.Client, record *kgo.Record) {
	url := fmt.Sprintf("%s/store?partition=%d&offset=%d", r.database.url, record.Partition, record.Offset)
	if err := requestAndDiscard(ctx, url); err != nil && ctx.Err() == nil {
		fmt.Fprintln(r.consumerLog, "[ERROR] could not store the record:", err)
	}
}

func requestAndDiscard(ctx context.Context, url string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	_, err = io.Copy(io.Discard, response.Body)
	return err
}

// setDelay sets the time that the database takes for each record.
func (r *waveRun) setDelay(delay time.Duration) { r.database.set(behavior{delay: delay}) }
