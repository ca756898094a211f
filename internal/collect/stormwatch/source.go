package stormwatch

import (
	"context"
	"path/filepath"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/collect/logends"
	"github.com/kraftside/kraftside/internal/collect/newproducers"
	"github.com/kraftside/kraftside/internal/protocol/logdir"
	"github.com/kraftside/kraftside/kafka"
)

// Source reads the logs of one broker.
type Source interface {
	// Ends returns high watermarks.
	Ends(context.Context, []lag.Partition) (map[lag.Partition]logends.Offset, error)
	// ReadTail adds the batches from an offset on to tail. An error means that the broker should be left alone for this round.
	ReadTail(ctx context.Context, p lag.Partition, from int64, tail *newproducers.Tail) error
	// TailsPerRound limits the calls of ReadTail.
	TailsPerRound() int
}

// Disk is a Source that reads a broker's log directories.
type Disk struct {
	logends.Reader
	Dirs []string
}

// TailsPerRound implements Source.
func (Disk) TailsPerRound() int { return 32 }

// ReadTail implements Source.
func (d Disk) ReadTail(_ context.Context, p lag.Partition, from int64, tail *newproducers.Tail) error {
	for _, dir := range d.Dirs {
		if files, err := logdir.List(filepath.Join(dir, logdir.PartitionName(p.Topic, p.Number))); err == nil {
			tail.AddActiveSegment(&files, kafka.Offset(from))
			break
		}
	}
	return nil
}

// Fetcher is a Source that fetches from a broker, which needs READ on the topics. The records arrive too, but are neither decoded nor
// kept.
type Fetcher struct {
	logends.Reader
	Broker kmsg.Requestor
}

// maxFetchBytes limits a response, except that a broker always returns the first batch (KIP-74).
const maxFetchBytes = 128 << 10

// TailsPerRound implements Source.
func (Fetcher) TailsPerRound() int { return 4 }

// fetchByName limits a Fetch request to the versions that identify topics by name.
type fetchByName struct{ *kmsg.FetchRequest }

func (fetchByName) MaxVersion() int16 { return 12 }

// ReadTail implements Source.
func (f Fetcher) ReadTail(ctx context.Context, p lag.Partition, from int64, tail *newproducers.Tail) error {
	partition := kmsg.NewFetchRequestTopicPartition()
	partition.Partition, partition.FetchOffset, partition.PartitionMaxBytes = p.Number, from, maxFetchBytes
	req := kmsg.NewPtrFetchRequest()
	req.MaxBytes = maxFetchBytes
	req.Topics = []kmsg.FetchRequestTopic{{Topic: p.Topic, Partitions: []kmsg.FetchRequestTopicPartition{partition}}}
	raw, err := f.Broker.Request(ctx, fetchByName{req})
	if resp, isFetch := raw.(*kmsg.FetchResponse); err == nil && isFetch && len(resp.Topics) == 1 && len(resp.Topics[0].Partitions) == 1 {
		tail.AddFetched(resp.Topics[0].Partitions[0].RecordBatches)
	}
	return err
}
