package offsetslog

import (
	"github.com/kraftside/kraftside/internal/protocol/logdir"
	"github.com/kraftside/kraftside/kafka"
)

// cleanerProgress follows the log cleaner's checkpoint in one log directory. The cleaner can remove a record in favor of one
// beyond the checkpointed high watermark, and a reader that stops there sees neither. It never passes the last stable offset
// (LogCleanerManager.cleanableOffsets), so everything that it has cleaned is committed.
type cleanerProgress struct {
	previous map[int32]kafka.Offset // nil before the first read
	// isRecent holds the partitions that were cleaned after their high watermark was checkpointed.
	isRecent map[int32]bool
}

// raise advances checkpointed high watermarks over the records that have been cleaned since. Only an entry that was seen to
// grow counts, because an old one may describe a log that has been replaced.
func (c *cleanerProgress) raise(logDir string, marks map[int32]kafka.Offset) {
	cleaned, err := logdir.CleanedOffsets(logDir, kafka.OffsetsTopic)
	if err != nil {
		*c = cleanerProgress{} // the next high watermark checkpoint covers the same records
		return
	}
	isRecent := make(map[int32]bool)
	for id, mark := range marks {
		hasGrown := c.previous != nil && cleaned[id] > c.previous[id]
		if cleaned[id] > mark && (hasGrown || c.isRecent[id]) {
			marks[id], isRecent[id] = cleaned[id], true
		}
	}
	c.previous, c.isRecent = cleaned, isRecent
}
