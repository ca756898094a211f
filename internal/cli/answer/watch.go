package answer

import (
	"bytes"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/text/display"
)

// Answer is a command result that Watch can poll for and print repeatedly.
type Answer interface {
	Text(t *display.Text)
	Qualified
}

// Watch polls and prints a result until ctx is canceled, and then returns nil. On a terminal, text is redrawn in place;
// otherwise each result is appended. Watch returns the error of the first query. It prints later errors and retries.
func Watch(ctx context.Context, out *display.Output, every time.Duration, ask func(context.Context) (Answer, error)) error {
	return watch(ctx, newWatcher(out), every, ask)
}

// WatchChanges is like Watch, for results that rarely change. It does not append a result that differs from the
// previous result only in its relative times.
func WatchChanges(ctx context.Context, out *display.Output, every time.Duration, ask func(context.Context) (Answer, error)) error {
	w := newWatcher(out)
	w.changes = true
	return watch(ctx, w, every, ask)
}

func watch(ctx context.Context, w *watcher, every time.Duration, ask func(context.Context) (Answer, error)) error {
	again := time.NewTicker(every)
	defer again.Stop()
	for first := true; ; first = false {
		a, err := ask(ctx)
		if ctx.Err() != nil {
			return nil
		}
		if err != nil && first {
			return err
		}
		if err := w.show(a, err); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return nil
		case <-again.C:
		}
	}
}

type watcher struct {
	out     *display.Output
	inPlace bool
	changes bool
	begun   bool
	last    string // the previous output
}

func newWatcher(out *display.Output) *watcher {
	return &watcher{out: out, inPlace: out.Terminal && (out.Format == display.TextFormat || out.Format == display.WideFormat)}
}

// show prints a result or an error.
func (w *watcher) show(a Answer, problem error) error {
	if w.changes && !w.inPlace {
		// The time differs in every answer, so it does not count as a change.
		timeless, err := w.timeless(a, problem)
		if err != nil || timeless == w.last {
			return err
		}
		w.last = timeless
	}
	w.out.Clock.Now = w.out.Now()
	frame := *w.out
	// The whole screen is sent in a single write, so that it does not flicker.
	var screen bytes.Buffer
	if w.inPlace {
		frame.Out, frame.Err = &screen, &screen
	}
	if problem == nil {
		problem = a.Lacking()
		if err := frame.Print(a, func(t *display.Text) {
			if w.begun && !w.inPlace {
				t.Printf("\n")
			}
			t.Printf("%s\n", t.Dim(t.Format(t.Now.UnixMilli())))
			a.Warn(t)
			a.Text(t)
		}); err != nil {
			return err
		}
	}
	cli.Report(frame.Err, problem)
	if !w.inPlace {
		w.begun = true
		return nil
	}
	return w.draw(w.clipped(screen.String()))
}

// clipped omits the lines of a frame that would scroll its first lines, which matter most, off the terminal.
func (w *watcher) clipped(frame string) string {
	if w.out.Size == nil {
		return frame
	}
	columns, rows := w.out.Size()
	used, kept := 1, 0 // the cursor ends on a row of its own
	for line := range strings.Lines(frame) {
		if used += 1 + max(0, display.Width(strings.TrimSuffix(line, "\n"))-1)/max(columns, 1); used > rows && columns > 0 && rows > 0 {
			break
		}
		kept += len(line)
	}
	return frame[:kept]
}

// timeless renders a result, or the error in problem, as if the current time were 1970. Every event is then in the
// future, so the output contains no relative times such as ages.
func (w *watcher) timeless(a Answer, problem error) (string, error) {
	var b bytes.Buffer
	frame := *w.out
	frame.Out, frame.Clock.Now = &b, time.UnixMilli(0)
	if problem == nil {
		problem = a.Lacking()
		if err := frame.Print(a, WithWarning(a, a.Text)); err != nil {
			return "", err
		}
	}
	cli.Report(&b, problem)
	return b.String(), nil
}

// These are the terminal escape sequences (ECMA-48) used to redraw the output.
const (
	clearScreen = "\x1b[2J"
	home        = "\x1b[H"
	clearLine   = "\x1b[K" // from the cursor to the end of the line
	clearRest   = "\x1b[J" // from the cursor to the end of the screen
)

// draw writes frame over the previous frame on the terminal. To avoid flicker, it overwrites lines instead of clearing
// them first.
func (w *watcher) draw(frame string) error {
	start := home
	if !w.begun {
		start, w.begun = clearScreen+home, true
	}
	_, err := fmt.Fprint(w.out.Out, start, strings.ReplaceAll(frame, "\n", clearLine+"\n"), clearRest)
	return err
}
