package command

import (
	"fmt"
	"io"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/kraftside/kraftside/cmd/internal/cli"
	"github.com/kraftside/kraftside/internal/answer/humanize"
	"github.com/kraftside/kraftside/internal/evidence/applog"
	"github.com/kraftside/kraftside/internal/evidence/textlog"
	"github.com/kraftside/kraftside/internal/output/display"
)

// clientLogFlags holds the flags that add the application's logs and thread dumps to an explanation.
type clientLogFlags struct {
	paths    []string
	zoneName string
	quotes   bool

	zone  *time.Location
	stdin io.Reader
}

func (l *clientLogFlags) addFlags(c *cobra.Command, quotesByDefault bool) {
	c.Flags().StringArrayVar(&l.paths, "client-log", nil,
		"also use the application's log or thread dump in `FILE`, which may be gzipped, or - for standard input; can be repeated")
	c.Flags().StringVar(&l.zoneName, "client-log-zone", "",
		"time `ZONE` of --client-log, such as UTC, Europe/Berlin or +02:00 (default: derived from the members' joins)")
	l.addQuotesFlag(c, quotesByDefault)
}

// addQuotesFlag adds the flag that every command takes if it can quote an application's log.
func (l *clientLogFlags) addQuotesFlag(c *cobra.Command, byDefault bool) {
	c.Flags().BoolVar(&l.quotes, "client-log-quotes", byDefault, "show lines and stack frames from the application's logs, with credentials masked")
}

// check reports a mistake before anything is queried.
func (l *clientLogFlags) check(c *cobra.Command) (err error) {
	fail := func(format string, args ...any) error { return cli.Errorf(cli.BadUsage, c.Name()+": "+format, args...) }
	if l.stdin = c.InOrStdin(); len(l.paths) == 0 && c.Flags().Changed("client-log-zone") {
		return fail("--client-log-zone requires --client-log")
	}
	if l.zoneName != "" {
		if l.zone, err = textlog.ParseZone(l.zoneName); err != nil {
			return fail("--client-log-zone: %w", err)
		}
	}
	for _, path := range l.paths {
		if info, err := os.Stat(path); path != "-" && err != nil {
			return fail("--client-log: %w", err)
		} else if path != "-" && info.IsDir() {
			return fail("--client-log: %s is a directory; pass the files in it", path)
		}
	}
	return nil
}

// read returns an error only if a file cannot be opened.
func (l *clientLogFlags) read(out *display.Output, a *openSource, logs *applog.Logs, path string) error {
	name, r, size, savedAt := "standard input", l.stdin, int64(0), time.Time{}
	if path != "-" {
		file, err := os.Open(path)
		if err != nil {
			return err
		}
		defer file.Close()
		name, r = path, file
	}
	if file, isFile := r.(*os.File); isFile {
		if info, err := file.Stat(); err == nil && info.Mode().IsRegular() {
			size, savedAt = info.Size(), info.ModTime()
		}
	}
	progress := out.NewProgress(size)
	defer progress.Clear()
	text, err := textlog.Decode(&progressReader{r: r, progress: progress, name: name, knowsSize: size > 0})
	if err == nil {
		err = logs.Read(name, text, savedAt)
	}
	if err != nil {
		a.notes = append(a.notes, fmt.Sprintf("only a part of %s could be read: %v", name, err))
	}
	return nil
}

// progressReader shows how much of an input has been read.
type progressReader struct {
	r         io.Reader
	progress  *display.Progress
	name      string
	knowsSize bool
	done      int64
}

func (p *progressReader) Read(b []byte) (int, error) {
	n, err := p.r.Read(b)
	if p.done += int64(n); p.knowsSize {
		p.progress.Add(int64(n), p.name)
	} else if p.progress != nil {
		p.progress.Show(humanize.Size(p.done) + " of " + p.name)
	}
	return n, err
}
