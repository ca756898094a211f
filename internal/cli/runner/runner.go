// Package runner implements the run command for both binaries, kraftside and kraftside-run.
//
// Nothing that it imports may execute a template or otherwise look up methods by name, which would keep the linker from
// dropping unused methods from kraftside-run.
package runner

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"os"
	"os/signal"
	"runtime"
	"runtime/debug"
	"syscall"
	"time"

	"github.com/spf13/pflag"

	"github.com/kraftside/kraftside/internal/app/sidecar"
	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/platform/fault"
	"github.com/kraftside/kraftside/internal/platform/supervisor"
	"github.com/kraftside/kraftside/internal/text/display"
)

// Runner holds the flags of the run command.
type Runner struct {
	settings *config.Loader
	follow   bool
}

// New adds the flags of the run command to flags. Parse them before using the Runner.
func New(flags *pflag.FlagSet) *Runner {
	r := &Runner{settings: config.NewLoader(flags)}
	flags.BoolVar(&r.follow, "follow-config", false,
		"reload the configuration when it changes; if it is invalid, wait for a fix instead of exiting")
	return r
}

// Run runs the sidecar until the process receives SIGTERM or SIGINT. The error carries an exit code.
func (r *Runner) Run(out *display.Output) error {
	if r.follow {
		r.supervise(out.Err)
	}
	if r.follow || !out.Terminal {
		// Operators send SIGHUP to reload, which happens by itself. Only in a terminal does it mean that the user has gone.
		signal.Ignore(syscall.SIGHUP)
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, syscall.SIGINT)
	defer stop()
	defer forceExitAfterLimit(ctx, os.Exit)()
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(gcPercent)
	}
	if os.Getenv("GOMAXPROCS") == "" {
		// The instance is idle most of the time, and each further thread would spin whenever one of its goroutines wakes another.
		runtime.GOMAXPROCS(1)
	}
	if r.follow {
		sidecar.Follow(ctx, following(r.settings, out.Err))
		return nil
	}
	cfg, err := r.settings.Load(os.Environ())
	if err != nil {
		return cli.ForEach(cli.BadUsage, "run", err)
	}
	if out.Terminal || out.ShowsProgress {
		if err := checkPorts(cfg); err != nil {
			return err
		}
	}
	if err := sidecar.Run(ctx, cfg, Version(), newLog(out.Err, &cfg.Log)); err != nil {
		return cli.Errorf(cli.Failed, "run: %w", err)
	}
	return nil
}

// Log returns a logger with the configured level and format, even if other settings are invalid.
func (r *Runner) Log(to io.Writer) *slog.Logger { return newLog(to, &r.validSettings().Log) }

func (r *Runner) validSettings() *config.Config {
	c := config.Default()
	_ = fault.Catch(func() { c = r.settings.Partial(os.Environ()) }) // the worker hits the same bug, and it is reported then
	return c
}

// checkPorts fails if a port is in use. It probably belongs to the kraftside of another cluster, which commands would then reach.
func checkPorts(c *config.Config) (all error) {
	for _, port := range [][3]string{
		{"http.listen", c.HTTP.Listen, "and pass that address to other commands with --server"},
		{"admin.listen", c.Admin.Listen, "or disable it with an empty value"},
	} {
		if port[1] == "" {
			continue
		}
		if l, err := net.Listen("tcp", port[1]); err == nil {
			_ = l.Close() // it has no connections
		} else if errors.Is(err, syscall.EADDRINUSE) {
			all = errors.Join(all, cli.Errorf(cli.Failed, "run: %s is in use, perhaps by another kraftside; choose another port with --%s, %s",
				port[1], port[0], port[2]))
		}
	}
	return all
}

// gcPercent is the garbage collector's headroom over the live heap. It is below Go's default, because a sidecar's
// memory is reserved in every broker pod, while the extra collections take little CPU time unless many groups rebalance.
const gcPercent = 40

// forceExitAfterLimit calls exit if the process is still running once the shutdown deadline has elapsed after ctx is
// done. Calling the returned function cancels the forced exit. A hung sidecar would keep the broker pod terminating,
// possibly for the broker's whole grace period, and the replacement pod cannot be created until then.
func forceExitAfterLimit(ctx context.Context, exit func(int)) (cancel func()) {
	done := make(chan struct{})
	stop := context.AfterFunc(ctx, func() {
		select {
		case <-done:
		case <-time.After(supervisor.StopLimit):
			exit(int(cli.Failed))
		}
	})
	return func() {
		stop()
		close(done)
	}
}

// supervise replaces this process with the supervisor, unless it is a child of the supervisor already. In a child, it
// applies the hard memory limit. If either fails, the sidecar runs without that protection instead of exiting.
func (r *Runner) supervise(logTo io.Writer) {
	c := r.validSettings()
	log := newLog(logTo, &c.Log)
	if role, _ := supervisor.Current(); role != "" {
		if budget := supervisor.MemoryBudget(); budget > 0 {
			// The garbage collector must try harder before the hard limit is reached. A lower GOMEMLIMIT is kept.
			debug.SetMemoryLimit(min(debug.SetMemoryLimit(-1), budget/9*8))
		}
		if err := supervisor.LimitMemory(); err != nil {
			log.Warn("running without a hard memory limit", "error", err)
		}
		return
	}
	if err := supervisor.Become(supervisor.Options{StateDir: c.Store.Dir, JSONLog: c.Log.Format == "json"}); err != nil {
		log.Warn("running without a supervisor", "error", err)
	}
}

func following(settings *config.Loader, logTo io.Writer) sidecar.Following {
	return sidecar.Following{
		Load:    func() (*config.Config, error) { return settings.Load(os.Environ()) },
		Listen:  settings.Partial(os.Environ()).HTTP.Listen,
		Partial: func() *config.Config { return settings.Partial(os.Environ()) },
		Version: Version(),
		Log:     func(c *config.Config) *slog.Logger { return newLog(logTo, &c.Log) },
	}
}

func newLog(w io.Writer, l *config.Log) *slog.Logger {
	var level slog.Level
	// The configuration has already validated the level name.
	_ = level.UnmarshalText([]byte(l.Level))
	options := &slog.HandlerOptions{Level: level}
	if l.Format == "json" {
		return slog.New(slog.NewJSONHandler(w, options))
	}
	return slog.New(slog.NewTextHandler(w, options))
}
