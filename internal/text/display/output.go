package display

import (
	"cmp"
	"io"
	"os"
	"strings"
	"time"

	"golang.org/x/term"

	"github.com/kraftside/kraftside/internal/text/humanize"
)

// Output is the destination and format of a command's result.
type Output struct {
	// Out receives the result, and Err everything else.
	Out, Err io.Writer
	Format   Format
	Clock    humanize.Clock
	// Terminal is true if Out is a terminal, and Color if colors are enabled.
	Terminal, Color bool
	// Unicode is true if the locale allows characters beyond ASCII, such as the bars of a sparkline.
	Unicode bool
	// ShowsProgress is true if Err is a terminal that can show a progress line.
	ShowsProgress bool
	// Size, if not nil, returns the terminal's current size, or zeros if it is unknown.
	Size func() (columns, rows int)
	// Now is the clock for progress updates.
	Now func() time.Time
	// OnPrint, if not nil, receives each value that is passed to Print, in any format.
	OnPrint func(v any)
}

// Standard returns an Output that writes to the process's standard output. Colors are enabled only on a terminal, and
// never with NO_COLOR (https://no-color.org) or TERM=dumb.
func Standard() *Output {
	terminal := func(f *os.File) bool { return term.IsTerminal(int(f.Fd())) }
	return &Output{
		Out: os.Stdout, Err: os.Stderr,
		Format:        TextFormat,
		Clock:         humanize.Clock{Now: time.Now(), Zone: time.Local},
		Terminal:      terminal(os.Stdout),
		Color:         terminal(os.Stdout) && os.Getenv("NO_COLOR") == "" && os.Getenv("TERM") != "dumb",
		ShowsProgress: terminal(os.Stderr) && os.Getenv("TERM") != "dumb",
		Now:           time.Now,
		Size: func() (columns, rows int) {
			columns, rows, _ = term.GetSize(int(os.Stdout.Fd())) // zeros mean unknown
			return columns, rows
		},
		Unicode: isUTF8(cmp.Or(os.Getenv("LC_ALL"), os.Getenv("LC_CTYPE"), os.Getenv("LANG"))),
	}
}

func isUTF8(locale string) bool {
	return strings.Contains(strings.ReplaceAll(strings.ToLower(locale), "-", ""), "utf8")
}

// IsText reports whether the output is meant for people.
func (o *Output) IsText() bool { return o.Format != JSONFormat && o.Format != YAMLFormat }

// Wide reports whether text output should include all columns.
func (o *Output) Wide() bool { return o.Format == WideFormat }

// Print writes v as JSON or YAML, or calls text to build text output, depending on the format.
func (o *Output) Print(v any, text func(*Text)) error {
	if o.OnPrint != nil {
		o.OnPrint(v)
	}
	var b []byte
	var err error
	switch o.Format {
	case JSONFormat, YAMLFormat:
		b, err = o.appendEncoded(nil, v)
	default:
		t := NewText(o)
		text(t)
		b = t.Bytes()
	}
	if err != nil || len(b) == 0 {
		return err
	}
	_, err = o.Out.Write(b)
	return err
}

// appendEncoded appends v to b as JSON or YAML, depending on the output format.
func (o *Output) appendEncoded(b []byte, v any) ([]byte, error) {
	if o.Format == JSONFormat {
		return AppendJSON(b, v)
	}
	text, err := AppendJSON(nil, v)
	if err != nil {
		return b, err
	}
	return AppendYAML(b, text)
}
