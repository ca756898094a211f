//go:build e2e && linux

package writepath

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/testbed"
	"github.com/kraftside/kraftside/web/api"
)

const reportLimit = 2 * time.Minute

// slowFault slows down the faulty broker. cause is the only one that may be named, and a sidecar must name it.
type slowFault struct {
	name, cause string
	inject      func(*testing.T, *world) (heal func())
}

var slowFaults = []slowFault{
	{"pauses", "", pause},
	{"network", "", func(_ *testing.T, w *world) func() { return w.network.Delay(800 * time.Millisecond) }},
	{"cpu", "it runs out of CPU quota", func(t *testing.T, w *world) func() { return limitCPU(t, w.PID(faulty), 1) }},
	{"synced disk", "its disk is slow", slowDownSyncedWrites},
	{"buffered disk", "its disk is slow", slowDownBufferedWrites},
	{"flood", "", flood},
}

func TestFaults(t *testing.T) {
	w := startWorld(t)
	w.createTopic(t, "orders", 6, 3, nil)
	w.createTopic(t, "clicks", 3, 3, nil)
	orders := w.produce(t, load{topic: "orders", perSecond: 50, size: 1000})
	clicks := w.produce(t, load{topic: "clicks", perSecond: 50, size: 1000}, kgo.ProducerBatchMaxBytes(16<<10))
	w.awaitCalm(t)
	for _, f := range slowFaults {
		t.Run(f.name, func(t *testing.T) {
			defer w.awaitCalm(t)
			defer f.inject(t, w)()
			checkSlowness(t, w, f.cause, orders)
		})
	}
	t.Run("quota", func(t *testing.T) { checkQuota(t, w, clicks) })
}

// TestFullHeap has its own cluster, because a broker may not recover from that.
func TestFullHeap(t *testing.T) {
	w := startWorld(t)
	w.createTopic(t, "orders", 6, 3, nil)
	orders := w.produce(t, load{topic: "orders", perSecond: 50, size: 1000})
	w.awaitCalm(t)
	// A broker allocates a request's buffer as soon as it knows the size.
	defer repeat(1, func(context.Context) {
		if conn, err := net.DialTimeout("tcp", w.Address(faulty), time.Second); err == nil {
			t.Cleanup(func() { conn.Close() })
			_ = binary.Write(conn, binary.BigEndian, int32(200<<10)) // the broker may have closed the connection
		}
		<-time.After(20 * time.Millisecond)
	})()
	await.Until(t, "the writes suffer", func() error {
		if latency := orders.latency(); latency > 0 && latency < time.Second {
			return fmt.Errorf("the latency is %v", latency)
		}
		return nil
	})
	began, reported := time.Now(), 0
	w.watch(t, reportLimit, func(level string, all []api.Finding) bool {
		if len(all) == 0 || all[0].Subject.Name != fmt.Sprint(faulty) {
			return false
		}
		reported++
		t.Logf("%s: %s after %.0f s", level, all[0].Kind, time.Since(began).Seconds())
		w.show(t, level, "explain", "--cluster")
		return true
	})
	assert.Equal(t, len(w.observers), reported)
}

func checkSlowness(t *testing.T, w *world, cause string, p *producer) {
	began, reportedAfter := time.Now(), make(map[string]time.Duration)
	w.watch(t, reportLimit, func(level string, all []api.Finding) bool {
		i := slices.IndexFunc(all, func(f api.Finding) bool { return f.Kind == "writesSlow" })
		if i < 0 {
			return false
		}
		if reportedAfter[level] == 0 {
			reportedAfter[level] = time.Since(began)
		}
		isLocated := strings.Contains(all[i].Summary, " for broker ")
		if isLocated && !assert.Equal(t, fmt.Sprint(faulty), all[i].Subject.Name, "%s: %s", level, all[i].Summary) {
			w.show(t, level, "explain", "--cluster")
			return true
		}
		return isLocated && time.Since(began) > time.Minute
	})
	for level, s := range w.observers {
		w.show(t, level, "explain", "--broker", fmt.Sprint(faulty))
		out := w.show(t, level, "explain", "--broker", fmt.Sprint(faulty), "-o", "wide")
		out, _, _ = strings.Cut(out, " SIGNAL ") // the incidents of earlier faults follow
		assert.Contains(t, out, fmt.Sprint("for broker ", faulty), level)
		named := ""
		if found := regexp.MustCompile(`Probably because ([^.]+)\.`).FindStringSubmatch(out); found != nil {
			named = found[1]
		}
		if level == withDirs || named != "" {
			assert.Equal(t, cause, named, level)
		}
		assert.NotZero(t, reportedAfter[level], level)
		t.Logf("%s: reported after %.0f s; measured %.2f s, true %.2f s", level, reportedAfter[level].Seconds(), measuredDelay(t, w, s), p.latency().Seconds())
	}
}

// measuredDelay returns the highest delay of any broker, in seconds.
func measuredDelay(t *testing.T, w *world, s *testbed.Sidecar) (worst float64) {
	for _, id := range w.BrokerIDs() {
		d, err := testbed.Query[api.SubjectDiagnosis](s, fmt.Sprint("/v1/diagnosis?broker=", id))
		require.NoError(t, err)
		for _, signal := range d.Signals {
			if signal.Kind == "responseTime" || signal.Kind == "replicationDelay" {
				worst = max(worst, signal.Value)
			}
		}
	}
	return worst
}

func pause(t *testing.T, w *world) (heal func()) {
	return repeat(1, func(context.Context) {
		assert.NoError(t, w.Pause(faulty))
		<-time.After(4 * time.Second)
		assert.NoError(t, w.Resume(faulty))
		<-time.After(2 * time.Second)
	})
}

func slowDownSyncedWrites(t *testing.T, w *world) (heal func()) {
	alter := func(op kadm.IncrementalOp) {
		_, err := w.Admin().AlterTopicConfigs(await.Context(t), []kadm.AlterConfig{{Op: op, Name: "flush.messages", Value: new("1")}}, "orders")
		require.NoError(t, err)
	}
	command(t, "sync", "--file-system", w.disk.dir)
	alter(kadm.SetConfig)
	lift := w.disk.limit(t, "write_iops", 20)
	return func() {
		lift()
		alter(kadm.DeleteConfig)
	}
}

func slowDownBufferedWrites(t *testing.T, w *world) (heal func()) {
	command(t, "sync", "--file-system", w.disk.dir)
	freeCache, lift := w.disk.limitCache(t), w.disk.limit(t, "write_bps", 150<<10)
	return func() {
		lift()
		freeCache()
	}
}

// flood keeps many connections busy with requests for the metadata of topics that do not exist.
func flood(t *testing.T, w *world) (heal func()) {
	req := kmsg.NewPtrMetadataRequest()
	req.Version = 8
	for i := range 5000 {
		req.Topics = append(req.Topics, kmsg.MetadataRequestTopic{Topic: new(fmt.Sprint("t", i))})
	}
	message := kmsg.NewRequestFormatter().AppendRequest(nil, req, 1)
	return repeat(150, func(ctx context.Context) {
		conn, err := net.Dial("tcp", w.Address(faulty))
		if !assert.NoError(t, err) {
			<-ctx.Done()
			return
		}
		defer conn.Close()
		for size := int32(0); err == nil && ctx.Err() == nil; {
			_, _ = conn.Write(message) // a failure also ends the read
			if err = binary.Read(conn, binary.BigEndian, &size); err == nil {
				_, err = io.CopyN(io.Discard, conn, int64(size))
			}
		}
	})
}

// checkQuota needs the batch headers, and their usual age.
func checkQuota(t *testing.T, w *world, p *producer) {
	defer p.stop()
	await.Until(t, "the usual batch age is known", func() error {
		d, err := testbed.Query[api.SubjectDiagnosis](w.observers[withDirs], "/v1/diagnosis?topic=clicks")
		if err == nil && !slices.ContainsFunc(d.Signals, func(s api.Signal) bool { return s.Kind == "batchAge" && s.Usual != nil }) {
			err = fmt.Errorf("the signals are %v", d.Signals)
			<-time.After(time.Second)
		}
		return err
	})
	_, err := w.Admin().AlterClientQuotas(await.Context(t), []kadm.AlterClientQuotaEntry{{
		Entity: kadm.ClientQuotaEntity{{Type: "client-id", Name: new("clicks")}},
		Ops:    []kadm.AlterClientQuotaOp{{Key: "producer_byte_rate", Value: 6000}},
	}})
	require.NoError(t, err)
	began := time.Now()
	w.watch(t, reportLimit, func(level string, all []api.Finding) bool {
		all = slices.DeleteFunc(all, isLoss) // an earlier fault may have caused an election
		for _, f := range all {
			assert.Equal(t, "clicks", f.Subject.Name, "%s: %s", level, f.Summary)
		}
		if len(all) > 0 {
			t.Logf("%s: %d problems after %.0f s; true %.0f s", level, len(all), time.Since(began).Seconds(), p.latency().Seconds())
		}
		return len(all) > 0 || level != withDirs
	})
	assert.Less(t, time.Since(began), reportLimit)
	for level := range w.observers {
		out := w.show(t, level, "explain", "--topic", "clicks")
		if level == withDirs {
			assert.Contains(t, out, `producer quota of client-id "clicks"`)
		}
	}
}

// TestTruncation kills a leader after its followers have been paused for a while.
func TestTruncation(t *testing.T) {
	w := startWorld(t)
	w.createTopic(t, "events", 3, 3, nil)
	p := w.produce(t, load{topic: "events", perSecond: 50, size: 100}, kgo.RequiredAcks(kgo.LeaderAck()), kgo.DisableIdempotentWrite())
	<-time.After(20 * time.Second)
	require.NoError(t, w.Pause(1))
	require.NoError(t, w.Pause(3))
	<-time.After(6 * time.Second)
	require.NoError(t, w.KillBroker(faulty))
	require.NoError(t, w.Resume(1))
	require.NoError(t, w.Resume(3))
	began, reported := time.Now(), make(map[string]time.Duration)
	w.watch(t, reportLimit, func(level string, all []api.Finding) bool {
		reported[level] = time.Since(began)
		return slices.ContainsFunc(all, isLoss)
	})
	p.stop()
	lost := countLost(t, w, p)
	require.Positive(t, lost)
	const inFlight = 1 // appended, but not yet acknowledged
	for level := range w.observers {
		out := w.show(t, level, "explain", "--broker", fmt.Sprint(faulty), "-o", "wide")
		found := regexp.MustCompile(`discarded at least (\d+) message`).FindStringSubmatch(out)
		if assert.NotNil(t, found, level) {
			count, _ := strconv.Atoi(found[1]) // the pattern has only digits
			assert.LessOrEqual(t, count, lost+inFlight, level)
			t.Logf("%s: reported after %.0f s; %d discarded, %d lost", level, reported[level].Seconds(), count, lost)
		}
	}
	w.show(t, withDirs, "explain", "--broker", fmt.Sprint(faulty))
	assert.Contains(t, w.show(t, withDirs, "explain", "--topic", "events"), "An election discarded")
	w.show(t, withDirs, "explain", "--broker", fmt.Sprint(faulty), "--at", "30s")
}

// countLost returns how many of a stopped producer's acknowledged messages a consumer does not get.
func countLost(t *testing.T, w *world, p *producer) int {
	missing := make(map[uint64]bool)
	for _, a := range p.acked {
		missing[a.id] = true
	}
	ends, err := w.Admin().ListEndOffsets(await.Context(t), "events")
	require.NoError(t, err)
	var left int64
	ends.Each(func(end kadm.ListedOffset) { left += end.Offset })
	client, err := kgo.NewClient(kgo.SeedBrokers(w.Address(1)), kgo.ConsumeTopics("events"))
	require.NoError(t, err)
	defer client.Close()
	for left > 0 {
		fetches := client.PollFetches(await.Context(t))
		require.NoError(t, fetches.Err())
		for r := range fetches.RecordsAll() {
			delete(missing, binary.BigEndian.Uint64(r.Value))
			left--
		}
	}
	return len(missing)
}
