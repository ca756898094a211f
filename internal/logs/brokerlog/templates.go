package brokerlog

import (
	"cmp"
	"sync"

	"github.com/kraftside/kraftside/internal/logs/logdigest"
	"github.com/kraftside/kraftside/internal/logs/logentry"
	"github.com/kraftside/kraftside/internal/logs/logline"
)

// Templates counts all entries of the server that a sidecar follows, and remembers which are normal. It is safe for concurrent use.
type Templates struct {
	mu    sync.Mutex
	table logdigest.Table[struct{}]
	// followedSince is when all inputs had begun, and rememberedSince when the restored templates had. Either may be 0.
	followedSince, rememberedSince int64
	last                           int64
	// entries counts the entries. The other numbers are its value at the last call of each method.
	entries, digested, saved int64
	savedAt                  int64
	digest                   *logdigest.Digest
}

var actualTimes = logdigest.Clock{Form: logline.Zoned}

// Add counts an entry.
func (t *Templates) Add(e *logentry.Entry, at int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.table.Add(e, actualTimes, at)
	t.last = max(t.last, at)
	t.entries++
}

// Begin notes the time from which one input is complete. A line is new only if no input can have had it earlier.
func (t *Templates) Begin(at int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.followedSince = max(t.followedSince, at)
}

func (t *Templates) since() int64 { return cmp.Or(t.rememberedSince, t.followedSince) }

// nothingUnusual omits the covered period, so that it does not change with every line.
var nothingUnusual = new(logdigest.Digest)

// Unusual returns the templates that differ from normal, or nil before the first entry. It returns the same pointer while they are unchanged.
func (t *Templates) Unusual(now int64) *logdigest.Digest {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.digested != t.entries {
		t.digested, t.digest = t.entries, t.table.Unusual(logdigest.Span{First: t.since(), Last: t.last}, now)
		if len(t.digest.Rows) == 0 {
			t.digest = nothingUnusual
		}
	}
	return t.digest
}

const (
	// templatesRow must change with the hash of a template, or every line would be new after an upgrade.
	templatesRow = "log-templates/1"
	// saveInterval is how much a crash can make a sidecar forget.
	saveInterval = 10 * 60 * 1000
)

// Save calls put with the store's row if that is due, or if force is set. A nil Log has none.
func (l *Log) Save(force bool, now int64, put func(key string, value []byte)) {
	if l == nil {
		return
	}
	t := &l.Templates
	t.mu.Lock()
	var row []byte
	if force || t.saved != t.entries && now-t.savedAt >= saveInterval {
		row, t.saved, t.savedAt = t.table.Save(t.since(), now), t.entries, now
	}
	t.mu.Unlock()
	if row != nil {
		put(templatesRow, row)
	}
}

// Restore takes the store's row with the templates, and ignores other rows. It reports false if that row is of no use.
func (l *Log) Restore(key string, value []byte) bool {
	if key != templatesRow || l == nil {
		return key != templatesRow
	}
	t := &l.Templates
	t.mu.Lock()
	defer t.mu.Unlock()
	t.rememberedSince = t.table.Restore(value, actualTimes)
	return t.rememberedSince != 0
}
