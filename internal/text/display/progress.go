package display

import (
	"fmt"
	"time"

	"github.com/kraftside/kraftside/internal/text/humanize"
)

// progressPause is the minimum time between two updates of a progress line.
const progressPause = 200 * time.Millisecond

// Progress shows the progress of a long operation on one terminal line, which is erased when the operation ends. A nil
// Progress shows nothing.
type Progress struct {
	out   *Output
	total int64
	done  int64
	next  time.Time // when it may be drawn again
	drawn bool
	step  string // the last one that was drawn
}

// NewProgress starts showing progress toward a total number of bytes. It returns nil if progress cannot be shown. An
// operation that finishes quickly is never shown.
func (o *Output) NewProgress(total int64) *Progress {
	if !o.ShowsProgress {
		return nil
	}
	return &Progress{out: o, total: total, next: o.Now().Add(progressPause)}
}

// Add records that n more bytes have been processed. The what argument is the file or log name to display.
func (p *Progress) Add(n int64, what string) {
	if p == nil {
		return
	}
	p.done += n
	if !p.out.Now().Before(p.next) {
		p.Show(fmt.Sprintf("%3d%% %s", 100*p.done/max(1, p.total, p.done), what))
	}
}

// Show replaces the progress line with a description of the current step.
func (p *Progress) Show(step string) {
	if p == nil {
		return
	}
	if now := p.out.Now(); !now.Before(p.next) && (!p.drawn || step != p.step) {
		p.next, p.drawn, p.step = now.Add(progressPause), true, step
		fmt.Fprintf(p.out.Err, "\r\x1b[K%s", p.clip(humanize.Escape(step)))
	}
}

// clip keeps a line from wrapping, because only its last row could then be erased.
func (p *Progress) clip(line string) string {
	if p.out.Size != nil {
		if columns, _ := p.out.Size(); columns > 0 {
			return truncate(line, columns-1)
		}
	}
	return line
}

// Clear erases the progress line. Call it before writing any other output, and when the operation ends.
func (p *Progress) Clear() {
	if p != nil && p.drawn {
		p.drawn = false
		fmt.Fprint(p.out.Err, "\r\x1b[K")
	}
}
