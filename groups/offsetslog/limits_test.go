package offsetslog

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/replay/loadorder"
	"github.com/kraftside/kraftside/kafka"
)

// These are the request limits for one broker in any 5 s period, and for three brokers together in two minutes. In
// normal operation, a broker receives two long-poll fetches per second.
const (
	mostIn5s   = 20
	mostIn120s = 3*2*120 + 100
)

// Regardless of their responses, brokers must not receive more requests than in normal operation, apart from brief
// bursts.
func TestKafkaLimitsRequestRate(t *testing.T) {
	type control func(*world, kmsg.Request) (kmsg.Response, error, bool)
	failures := map[string]control{
		"nothing": func(*world, kmsg.Request) (kmsg.Response, error, bool) { return nil, nil, false },
		"closed connections": func(w *world, req kmsg.Request) (kmsg.Response, error, bool) {
			return nil, errors.New("closed"), true
		},
		"no answer": func(w *world, req kmsg.Request) (kmsg.Response, error, bool) { return nil, nil, true },
		"empty answers": func(w *world, req kmsg.Request) (kmsg.Response, error, bool) {
			return req.ResponseKind(), nil, true
		},
		"empty fetches": func(w *world, req kmsg.Request) (kmsg.Response, error, bool) {
			if req.Key() != int16(kmsg.Fetch) {
				return nil, nil, false
			}
			return req.ResponseKind(), nil, true
		},
		"closed fetches": func(w *world, req kmsg.Request) (kmsg.Response, error, bool) {
			return nil, errors.New("closed"), req.Key() == int16(kmsg.Fetch)
		},
		"a high watermark far away": func(w *world, req kmsg.Request) (kmsg.Response, error, bool) {
			if req.Key() != int16(kmsg.Fetch) {
				return nil, nil, false
			}
			resp, p := w.fetchResponse(req)
			p.HighWatermark = 1 << 40
			p.RecordBatches = []byte{0}
			return resp, nil, true
		},
		"always diverging": func(w *world, req kmsg.Request) (kmsg.Response, error, bool) {
			if req.Key() != int16(kmsg.Fetch) {
				return nil, nil, false
			}
			resp, p := w.fetchResponse(req)
			p.DivergingEpoch.EndOffset = 0
			return resp, nil, true
		},
		"garbage": func(w *world, req kmsg.Request) (kmsg.Response, error, bool) {
			if req.Key() != int16(kmsg.Fetch) {
				return nil, nil, false
			}
			resp, p := w.fetchResponse(req)
			p.HighWatermark, p.RecordBatches = 10, []byte(strings.Repeat("garbage", 100))
			return resp, nil, true
		},
	}
	for _, code := range []*kerr.Error{
		kerr.UnknownServerError, kerr.OffsetOutOfRange, kerr.CorruptMessage, kerr.UnknownTopicOrPartition, kerr.NotLeaderForPartition,
		kerr.RequestTimedOut, kerr.TopicAuthorizationFailed, kerr.KafkaStorageError, kerr.FencedLeaderEpoch, kerr.UnknownLeaderEpoch,
		kerr.OffsetNotAvailable, kerr.UnknownTopicID, kerr.InconsistentTopicID, kerr.ThrottlingQuotaExceeded, kerr.UnsupportedVersion,
	} {
		for _, key := range []kmsg.Key{kmsg.Fetch, kmsg.ListOffsets, kmsg.Metadata} {
			failures[fmt.Sprintf("%s of %s", code.Message, key.Name())] = func(w *world, req kmsg.Request) (kmsg.Response, error, bool) {
				w.Fault(kfake.Fault{Keys: []kmsg.Key{key}, Topic: kafka.OffsetsTopic, Err: code})
				return nil, nil, false
			}
		}
	}
	for name, fail := range failures {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, w *world) {
				w.createTopic(6)
				w.produce(0, "a=1")
				r := w.start(newRecorder(), nil)
				w.ControlKey(-1, func(req kmsg.Request) (kmsg.Response, error, bool) {
					w.KeepControl()
					if req.Key() == int16(kmsg.ApiVersions) {
						return nil, nil, false
					}
					return fail(w, req)
				})
				r.after(2 * time.Minute)
				require.LessOrEqual(t, w.counts.most(), mostIn5s)
				require.LessOrEqual(t, w.counts.total(), mostIn120s)
				t.Logf("at most %d requests in 5 s, and %d in 120 s across three brokers", w.counts.most(), w.counts.total())
			})
		})
	}
}

// Loading is rate-limited, but must not delay partitions that are already loaded.
func TestKafkaLoadIsRateLimited(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		w.createTopic(2)
		for id := range int32(2) {
			require.NoError(t, w.MoveTopicPartition(kafka.OffsetsTopic, id, 1))
		}
		value := strings.Repeat("v", 100<<10)
		const batches = 100
		for i := range batches {
			w.produce(1, fmt.Sprintf("%d=%s", i, value))
		}
		sink := newRecorder()
		sink.quiet = true
		r := w.start(sink, func(c *KafkaConfig) { c.BytesPerSecond = 1 << 20 })
		percent := -1.0
		for i := range 6 {
			r.after(time.Second)
			w.produce(0, "a=1")
			r.after(300 * time.Millisecond)
			require.Equal(t, kafka.Offset(i+1), sink.progress(0).Next, "the loaded partition is still being read")
			p := sink.progress(1)
			require.True(t, p.Loading, "after %d s", i)
			require.Greater(t, p.Percent(), percent)
			percent = p.Percent()
			if i > 2 {
				left := p.Remaining(time.Now())
				passed := time.Since(p.Since)
				require.InDelta(t, 10, (left + passed).Seconds(), 3)
			}
			require.InEpsilon(t, batches*len(value), p.Bytes+p.BytesLeft, 0.01)
			require.LessOrEqual(t, p.Bytes, int64(time.Since(p.Since).Seconds()*(1<<20))+2*fetchBytes)
		}
		r.after(1300 * time.Millisecond)
		p := sink.progress(1)
		require.False(t, p.Loading, "the tenth and last fetch is due after 9 s; waiting for the loaded partition must not delay it")
		require.Equal(t, kafka.Offset(batches), p.Next)
		require.Zero(t, p.Remaining(time.Now()))
		require.Zero(t, p.Lag())
	})
}

// A partition that gets no records from a full response must not look idle, however long the others use up the rate limit.
func TestKafkaReportsTheBacklogOfAStarvedPartition(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		w.createTopic(2)
		for id := range int32(2) {
			require.NoError(t, w.MoveTopicPartition(kafka.OffsetsTopic, id, 1))
		}
		sink := newRecorder()
		sink.quiet = true
		r := w.start(sink, func(c *KafkaConfig) { c.BytesPerSecond = 1 << 10 })
		r.after(soon)
		require.Equal(t, []bool{false, false}, sink.loading(2))

		began := time.Now()
		w.ControlKey(int16(kmsg.Fetch), func(req kmsg.Request) (kmsg.Response, error, bool) {
			w.KeepControl()
			resp, template := w.fetchResponse(req)
			var all []kmsg.FetchResponseTopicPartition
			for i, asked := range req.(*kmsg.FetchRequest).Topics[0].Partitions {
				p := *template
				p.Partition = asked.Partition
				if asked.Partition == 0 { // always caught up, and above the limit
					p.HighWatermark = asked.FetchOffset + 1
					p.RecordBatches = batch(t, kafka.Offset(asked.FetchOffset), noProducer, strings.Repeat("v", 4<<10))
				} else {
					p.HighWatermark = 100 + int64(time.Since(began).Seconds())
					if i == 0 && time.Since(began) > 3*time.Second {
						p.RecordBatches = batch(t, kafka.Offset(asked.FetchOffset), noProducer, "v")
					}
				}
				all = append(all, p)
			}
			resp.Topics[0].Partitions = all
			return resp, nil, true
		})
		r.after(2 * time.Second)
		starved := sink.progress(1)
		require.Zero(t, starved.Next)
		require.GreaterOrEqual(t, starved.Lag(), int64(100))

		r.after(58 * time.Second)
		starved = sink.progress(1)
		require.Positive(t, starved.Next)
		require.InDelta(t, 160, int64(starved.End), 2*maxBacklogPause.Seconds())
	})
}

func TestKafkaLoadsThePreferredPartitionFirst(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		w.createTopic(3)
		for i := range int32(300) { // 10 s worth for each partition
			w.produce(i%3, "key="+strings.Repeat("v", 100<<10))
		}
		sink, order := newRecorder(), loadorder.New(nil)
		sink.quiet = true
		r := w.start(sink, func(c *KafkaConfig) { c.BytesPerSecond, c.Order = 1<<20, order })
		r.after(time.Second)
		order.Prefer(2)
		r.after(13 * time.Second)
		require.Equal(t, []bool{true, true, false}, sink.loading(3))
		r.after(20 * time.Second)
		require.Equal(t, []bool{false, false, false}, sink.loading(3))
	})
}

func TestDirLoadsThePreferredPartitionFirst(t *testing.T) {
	onDisk(t, func(t *testing.T, d *disk) {
		for id := range int32(3) {
			log := d.create(id, 9)
			for range 100 {
				log.Append(1, strings.Repeat("v", 100<<10))
			}
			d.commit(id, log.End())
		}
		order := loadorder.New(nil)
		order.Prefer(2)
		d.sink.quiet = true
		d.start(func(c *DirConfig) { c.BytesPerSecond, c.Order = 1<<20, order })
		d.after(14 * time.Second)
		require.Equal(t, []bool{true, true, false}, d.sink.loading(3))
		d.after(20 * time.Second)
		require.Equal(t, []bool{false, false, false}, d.sink.loading(3))
	})
}

func (r *recorder) loading(partitions int32) (all []bool) {
	for id := range partitions {
		all = append(all, r.progress(id).Loading)
	}
	return all
}
