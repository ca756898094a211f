package metadatalog

import (
	"context"
	"math"
	"time"

	"github.com/kraftside/kraftside/internal/protocol/logdir"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
)

const (
	// boundPatience is how long a Dir without a position waits for its first bound before it reads what the files prove to be
	// committed. A broker that is killed while it starts never reports a bound, and its sidecar could not even find the other brokers.
	boundPatience = 15 * time.Second
	// maxProofBytes limits the search for that proof. By default, Kafka writes a snapshot after every 20 MiB of log.
	maxProofBytes = 32 << 20
)

// boundByProof sets the bound from the files, once, if the broker has been unreachable since the start. The broker's problem remains
// set, so the metadata does not count as current.
func (d *Dir) boundByProof(ctx context.Context) {
	isWaiting := d.end < 0 && d.snapshotDue && d.problem != nil && d.problem.Kind == Unreachable
	if !isWaiting || d.hasSoughtProof || time.Since(d.problem.Since) < boundPatience {
		return
	}
	d.hasSoughtProof = true
	d.end = provenEnd(ctx, d.dir)
}

// provenEnd returns an offset below which a directory's own content shows its log to be committed, or kafka.UnknownOffset.
//
// A snapshot holds only committed records. A broker's epoch is the offset of its registration, and the controller unfences it only
// once it has applied that offset (BrokerHeartbeatManager). That holds even if the unfencing itself is never committed.
func provenEnd(ctx context.Context, dir string) kafka.Offset {
	end := kafka.UnknownOffset
	if l, err := logdir.List(dir); err == nil && len(l.Snapshots) > 0 && l.Snapshots[0].EndOffset > 0 {
		end = l.Snapshots[0].EndOffset
	}
	follower := logdir.Follow(dir, end, kafka.UnknownEpoch, logdir.Options{})
	defer follower.Close()
	var registrations []recordbatch.Header // the bound must be the end of a batch
	var records recordbatch.Decoder
	var messages record.Decoder
	for read := 0; read < maxProofBytes && ctx.Err() == nil; {
		b, err := follower.Next(math.MaxInt64)
		if err != nil {
			break
		}
		read += b.Size
		if b.IsControl() || records.Start(&b) != nil {
			continue
		}
		for r := new(recordbatch.Record); records.Next(r); {
			message, _, _ := messages.Decode(r.Value) // an unknown record proves nothing
			if _, isRegistration := message.(*record.RegisterBrokerRecord); isRegistration {
				registrations = append(registrations[max(0, len(registrations)+1-maxRegistrations):], b.Header)
			}
			if change, ok := message.(*record.BrokerRegistrationChangeRecord); ok && change.Fenced == unfences {
				end = max(end, endOfBatchWith(kafka.Offset(change.BrokerEpoch), registrations))
			}
		}
	}
	return end
}

const (
	// unfences is the value of BrokerRegistrationChangeRecord.Fenced that unfences a broker.
	unfences = -1
	// maxRegistrations is the number of recent registrations that provenEnd remembers.
	maxRegistrations = 256
)

// endOfBatchWith returns the offset after the batch that contains an offset, or kafka.UnknownOffset. Batches are committed as a whole.
func endOfBatchWith(offset kafka.Offset, batches []recordbatch.Header) kafka.Offset {
	for i := range batches {
		if b := &batches[i]; b.BaseOffset <= offset && offset <= b.LastOffset() {
			return b.NextOffset()
		}
	}
	return kafka.UnknownOffset
}
