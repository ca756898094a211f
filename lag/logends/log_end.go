package logends

import (
	"time"

	"github.com/kraftside/kraftside/internal/evidence/logdir"
	"github.com/kraftside/kraftside/lag"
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
