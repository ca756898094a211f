package hostwatch

import (
	"time"

	"github.com/kraftside/kraftside/internal/facts/signals"
)

const (
	// restPerScan limits a scan to a thousandth of a core, as long as maxRest allows that.
	restPerScan = 1000
	maxRest     = time.Minute
)

// paced limits the rate of a scan whose cost grows with the broker's sockets or files.
type paced struct {
	notBefore time.Time
	values    []signals.Value
}

// read runs scan, or repeats its last result during a rest.
func (p *paced) read(now time.Time, scan func() []signals.Value) []signals.Value {
	if !now.Before(p.notBefore) {
		began := time.Now()
		p.values = scan()
		p.notBefore = now.Add(min(restPerScan*time.Since(began), maxRest))
	}
	return p.values
}
