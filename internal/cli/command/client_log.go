package command

import (
	"fmt"
	"io"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/logs/applog"
	"github.com/kraftside/kraftside/internal/logs/textlog"
	"github.com/kraftside/kraftside/internal/logs/unwrap"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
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
		"also use the application's log or thread dump in `FILE`, which may be an export or an archive, or - for standard input; can be repeated")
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
	input := &progressReader{name: "standard input", r: l.stdin}
	if path != "-" {
		file, err := os.Open(path)
		if err != nil {
			return err
		}
		defer file.Close()
		input.name, input.r = path, file
	}
	in := unwrap.Input{Name: input.name, Reader: input}
	var savedAt time.Time
	if file, isFile := input.r.(*os.File); isFile {
		if info, err := file.Stat(); err == nil && info.Mode().IsRegular() {
			input.file, savedAt = file, info.ModTime()
			in.At, in.Size = input, info.Size()
		}
	}
	input.progress = out.NewProgress(in.Size)
	defer input.progress.Clear()
	failure := "%s could not be read: %v"
	err := unwrap.Walk(in, func(name string, text io.Reader) error {
		failure = "only a part of %s could be read: %v"
		return logs.Read(name, text, savedAt)
	})
	if err != nil {
		a.notes = append(a.notes, fmt.Sprintf(failure, input.name, err))
	}
	return nil
}

// progressReader shows how much of an input has been read.
type progressReader struct {
	name string
	r    io.Reader
	// file is set if the input is a regular file, whose size is known.
	file     *os.File
	progress *display.Progress
	done     int64
}

func (p *progressReader) Read(b []byte) (int, error) {
	n, err := p.r.Read(b)
	p.advance(n)
	return n, err
}

func (p *progressReader) ReadAt(b []byte, offset int64) (int, error) {
	n, err := p.file.ReadAt(b, offset)
	p.advance(n)
	return n, err
}

func (p *progressReader) advance(n int) {
	p.done += int64(n)
	if p.file != nil {
		p.progress.Add(int64(n), p.name)
	} else if p.progress != nil {
		p.progress.Show(humanize.Size(p.done) + " of " + p.name)
	}
}
