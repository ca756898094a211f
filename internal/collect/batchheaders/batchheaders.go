// Package batchheaders reads the headers of the newest record batches in a partition, from a broker's disk or with a Fetch request.
package batchheaders

import (
	"context"
	"path/filepath"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/collect/logends"
	"github.com/kraftside/kraftside/internal/protocol/logdir"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/kafka"
)

// Source reads the logs of one broker.
type Source interface {
	logends.Reader
	// Headers calls take for the batches from an offset on, until it returns false. The error is a *kerr.Error if it concerns only
	// that partition. After any other error, the broker should be left alone for now.
	Headers(ctx context.Context, p lag.Partition, from int64, take func(*recordbatch.Header) bool) error
	// ReadsPerRound is how often a periodic caller may call Headers in one round.
	ReadsPerRound() int
}

// Disk is a Source that reads a broker's log directories.
type Disk struct {
	logends.Reader
	Dirs []string
}

// ReadsPerRound implements Source.
func (Disk) ReadsPerRound() int { return 32 }

// Headers implements Source with InActiveSegment.
func (d Disk) Headers(_ context.Context, p lag.Partition, from int64, take func(*recordbatch.Header) bool) error {
	for _, dir := range d.Dirs {
		if files, err := logdir.List(filepath.Join(dir, logdir.PartitionName(p.Topic, p.Number))); err == nil {
			InActiveSegment(&files, kafka.Offset(from), take)
			break
		}
	}
	return nil
}

// InActiveSegment calls take for the batches from an offset on. It never opens an older segment, which may not be in the page cache.
func InActiveSegment(files *logdir.Listing, from kafka.Offset, take func(*recordbatch.Header) bool) {
	if n := len(files.Segments); n > 0 {
		_ = files.Headers(max(from, files.Segments[n-1].Base), take) // the batches before an error still count
	}
}

// Fetcher is a Source that fetches from a broker, which needs READ on the topics. The records arrive too, but are neither decoded nor
// kept.
type Fetcher struct {
	logends.Reader
	Broker kmsg.Requestor
}

// MaxFetchBytes limits a response, except that a broker always returns the first batch (KIP-74).
const MaxFetchBytes = 128 << 10

// ReadsPerRound implements Source.
func (Fetcher) ReadsPerRound() int { return 4 }

// Headers implements Source.
func (f Fetcher) Headers(ctx context.Context, p lag.Partition, from int64, take func(*recordbatch.Header) bool) error {
	raw, err := f.Broker.Request(ctx, logends.NewFetch(p, from, MaxFetchBytes))
	resp, isFetch := raw.(*kmsg.FetchResponse)
	if err != nil || !isFetch || len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
		return err
	}
	fetched := &resp.Topics[0].Partitions[0]
	eachHeader(fetched.RecordBatches, take)
	return kerr.ErrorForCode(fetched.ErrorCode)
}

// eachHeader reads the batches in a Fetch response, of which the last may be truncated.
func eachHeader(batches []byte, take func(*recordbatch.Header) bool) {
	for len(batches) >= recordbatch.HeaderSize {
		h, err := recordbatch.ParseHeader((*[recordbatch.HeaderSize]byte)(batches))
		if err != nil || !take(&h) {
			return
		}
		batches = batches[min(h.Size, len(batches)):]
	}
}
