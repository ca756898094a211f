package logends

import (
	"context"
	"time"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/protocol/logdir"
)

// LogEnd returns the current log end offset of a partition. Unlike the result of Ends, it is never behind a consumer's
// position. It exceeds the high watermark while followers are missing the newest messages.
func (d *Dir) LogEnd(p lag.Partition) Offset {
	now := d.read()
	on := now.of(p)
	if on == nil {
		return Offset{Err: now.err}
	}
	files, err := logdir.List(on.dir(p))
	return Offset{Offset: max(on.ends[p], int64(files.End())), At: time.Now(), Err: err}
}

// LogEnds implements Reader.
func (d *Dir) LogEnds(_ context.Context, partitions []lag.Partition) map[lag.Partition]Offset {
	ends := make(map[lag.Partition]Offset, len(partitions))
	for _, p := range partitions {
		ends[p] = d.LogEnd(p)
	}
	return ends
}

// debuggingReplica is the replica ID for which ListOffsets returns the log end offset instead of the high watermark
// (ListOffsetsRequest.DEBUGGING_REPLICA_ID). It needs no further ACL.
const debuggingReplica = -2

// LogEnds implements Reader.
func (b *Broker) LogEnds(ctx context.Context, partitions []lag.Partition) map[lag.Partition]Offset {
	req := newListOffsets(readUncommitted)
	req.ReplicaID = debuggingReplica
	for _, p := range partitions {
		addTo(req, p, latest)
	}
	ends := make(map[lag.Partition]Offset, len(partitions))
	_ = b.list(ctx, req, func(p lag.Partition, o Offset, _ int64) { ends[p] = o }) // on error, the offsets stay unknown
	return ends
}
