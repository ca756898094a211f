package topicprobe

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/collect/batchheaders"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/collect/logends"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// This file learns about a topic's producers from its newest batch headers. DescribeProducers would list all of them, but it copies
// every producer ID under the lock that appends need.

const (
	// maxDescribedPartitions limits one process. A partition takes two reads, and a leader also two ListOffsets requests.
	maxDescribedPartitions = 4
	// maxCandidates limits the partitions of one leader among which those with messages are sought.
	maxCandidates = 100
	// A partition contributes between minBatches and maxBatches, depending on their size.
	minBatches = 8
	maxBatches = 200
)

var (
	errNoHeaders  = errors.New("reading batch headers needs a sidecar with the log directories, or lag.fetch-batch-headers")
	errReadDenied = errors.New("the principal lacks READ or DESCRIBE on the topic")
)

// BatchSampler reads the newest batch headers on the leaders that this process is responsible for. It is safe for concurrent use.
type BatchSampler struct {
	// Source returns the source for a broker's logs, or nil if this process may not read them.
	Source func(kafka.NodeID) batchheaders.Source

	samples cache[*api.BatchSample]
}

// Sample returns a sample of a topic, which must not be modified.
func (s *BatchSampler) Sample(ctx context.Context, v *pipeline.View, t image.Topic) *api.BatchSample {
	led := byLeader([]image.Topic{t})
	dropOtherLeaders(v, led)
	if len(led) == 0 {
		return new(api.BatchSample)
	}
	sample, err := s.samples.get(ctx, t.ID(), func(ctx context.Context) *api.BatchSample { return s.read(ctx, led) })
	if err != nil {
		return &api.BatchSample{Problem: err.Error()}
	}
	return sample
}

// read samples the leaders in turn, so that a few partitions represent as many brokers as possible.
func (s *BatchSampler) read(ctx context.Context, led map[kafka.NodeID][]replica) *api.BatchSample {
	sample := &api.BatchSample{Compression: make(map[string]int)}
	leaders := slices.Sorted(maps.Keys(led))
	leaders = leaders[:min(len(leaders), maxDescribedPartitions)]
	for _, id := range leaders {
		err := errNoHeaders
		if source := s.Source(id); source != nil {
			err = sampleLeader(ctx, source, led[id], maxDescribedPartitions/len(leaders), sample)
		}
		if errors.Is(err, kerr.TopicAuthorizationFailed) { // the other brokers would log the denial too
			sample.Problem = errReadDenied.Error()
			break
		} else if err != nil {
			sample.Problem = err.Error()
		}
	}
	slices.Sort(sample.ProducerIDs)
	slices.Sort(sample.TransactionalProducerIDs)
	return sample
}

// sampleLeader adds up to limit of a leader's partitions that have messages.
func sampleLeader(ctx context.Context, source batchheaders.Source, replicas []replica, limit int, sample *api.BatchSample) error {
	var partitions []lag.Partition
	for _, r := range replicas[:min(len(replicas), maxCandidates)] {
		partitions = append(partitions, r.Partition)
	}
	starts, err := source.Starts(ctx, partitions)
	if err != nil {
		return err
	}
	ends, err := source.Ends(ctx, partitions)
	for i := 0; i < len(partitions) && limit > 0 && err == nil; i++ {
		p := partitions[i]
		if err = ends[p].Err; err == nil && starts[p].Offset < ends[p].Offset {
			limit--
			err = samplePartition(ctx, source, p, starts[p], ends[p], sample)
		}
	}
	return err
}

func samplePartition(ctx context.Context, source batchheaders.Source, p lag.Partition, start, end logends.Offset, sample *api.BatchSample) error {
	// Kafka cannot read backward, so the last batch shows how many offsets the others may take.
	offsets := int64(maxBatches)
	err := source.Headers(ctx, p, end.Offset-1, func(h *recordbatch.Header) bool {
		batches := min(max(batchheaders.MaxFetchBytes/h.Size, minBatches), maxBatches)
		offsets = int64(batches) * max(1, int64(h.LastOffsetDelta)+1)
		return false
	})
	if err != nil {
		return err
	}
	before, read := sample.Batches, 0
	err = source.Headers(ctx, p, max(start.Offset, end.Offset-offsets), func(h *recordbatch.Header) bool {
		if !h.IsControl() && h.Count > 0 {
			addBatch(sample, h)
		}
		read++
		return read < maxBatches
	})
	if sample.Batches > before {
		sample.Partitions++
	}
	return err
}

func addBatch(sample *api.BatchSample, h *recordbatch.Header) {
	sample.Batches++
	sample.Messages += int64(h.Count)
	sample.Bytes += int64(h.Size)
	sample.Compression[h.Compression().String()]++
	if at := api.Time(h.MaxTimestamp); at > 0 {
		sample.Oldest, sample.Newest = new(min(at, *cmp.Or(sample.Oldest, &at))), new(max(at, *cmp.Or(sample.Newest, &at)))
	}
	switch {
	case h.ProducerID < 0:
		sample.WithoutIdempotence++
	case !slices.Contains(sample.ProducerIDs, h.ProducerID):
		sample.ProducerIDs = append(sample.ProducerIDs, h.ProducerID)
		if h.IsTransactional() {
			sample.TransactionalProducerIDs = append(sample.TransactionalProducerIDs, h.ProducerID)
		}
	}
}
