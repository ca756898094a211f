package logends

import (
	"time"

	"github.com/kraftside/kraftside/internal/logdir"
	"github.com/kraftside/kraftside/lag"
)

// LogEnd is where the log of a partition ends now. Unlike Ends it is never behind what a consumer
// has read. It is beyond the high watermark while followers lack the newest messages.
func (d *Dir) LogEnd(p lag.Partition) Offset {
	now := d.read()
	on := now.of(p)
	if on == nil {
		return Offset{Err: now.err}
	}
	files, err := logdir.List(on.dir(p))
	return Offset{Offset: max(on.ends[p], int64(files.End())), At: time.Now(), Err: err}
}
