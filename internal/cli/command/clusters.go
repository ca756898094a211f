package command

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/answer"
	"github.com/kraftside/kraftside/internal/cli/ask"
	"github.com/kraftside/kraftside/internal/cli/target"
	"github.com/kraftside/kraftside/internal/platform/fault"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

// targetList is the value of --target, which can be repeated or hold a comma-separated list.
type targetList []string

// Set implements pflag.Value.
func (l *targetList) Set(text string) error {
	if text == "" && len(*l) > 0 { // as from an unset shell variable
		return errors.New("the name is empty, although another target is given")
	}
	for name := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ',' }) {
		name = strings.TrimSpace(name)
		*l = append(slices.DeleteFunc(*l, func(earlier string) bool { return earlier == name }), name)
	}
	return nil
}

// String implements pflag.Value.
func (l *targetList) String() string { return strings.Join(*l, ",") }

// Type implements pflag.Value.
func (*targetList) Type() string { return "string" }

// acceptSeveral lets a command take several targets. Call it after addFlags.
func (s *sidecarFlags) acceptSeveral() {
	s.command.Flags().Lookup("target").Usage += "; can be repeated or comma-separated; also --targets"
	withFlagAlias(s.command, "targets", "target")
	s.command.Flags().BoolVar(&s.allTargets, "all-targets", false, "use every saved target")
	s.command.MarkFlagsMutuallyExclusive("target", "all-targets")
}

// clusters returns the selected targets if the user has asked for several, and otherwise nil.
func (s *sidecarFlags) clusters() (all []*savedCluster, err error) {
	if !s.allTargets && len(s.targets) < 2 {
		return nil, nil
	}
	// Credentials belong to one cluster, and must not be sent to the others.
	for name := range strings.FieldsSeq("server token-file ca-file cert-file key-file server-name bootstrap-server command-config metadata-dir offsets-dir broker-log client-log watch") {
		if s.command.Flags().Changed(name) {
			return nil, cli.Errorf(cli.BadUsage, "%s: --%s cannot be combined with several targets", s.command.Name(), name)
		}
	}
	names := []string(s.targets)
	if s.allTargets {
		file, err := target.Load()
		if err != nil {
			return nil, err
		}
		if names = file.Names(); len(names) == 0 {
			return nil, cli.Errorf(cli.NotFound, "no targets are saved; run kraftside target add")
		}
	}
	for _, name := range names {
		t, err := target.Find(name)
		if err != nil {
			return nil, err
		}
		all = append(all, &savedCluster{name: name, target: t, flags: s})
	}
	return all, nil
}

// savedCluster is one of several targets. It is safe for concurrent use.
type savedCluster struct {
	name   string
	target *target.Target
	flags  *sidecarFlags

	mu     sync.Mutex
	client *ask.Client // nil until an attempt to connect has succeeded
	page   http.Handler
	cancel context.CancelFunc
}

// connect returns the client, which lasts as long as the command.
func (c *savedCluster) connect() (_ *ask.Client, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.client == nil {
		var ctx context.Context
		ctx, c.cancel = context.WithCancel(c.flags.command.Context())
		if c.client, _, err = c.flags.connectTo(ctx, c.target, &display.Output{Out: io.Discard, Err: io.Discard, Now: time.Now}); err != nil {
			c.cancel() // a failed look would keep dialing
		}
	}
	return c.client, err
}

func (c *savedCluster) overview() (line answer.Cluster) {
	var err error
	if bug := fault.Catch(func() { line, err = c.query() }); bug != nil {
		err = bug
	}
	if err != nil {
		return answer.UnreachableCluster(c.name, err)
	}
	return line
}

func (c *savedCluster) query() (line answer.Cluster, err error) {
	client, err := c.connect()
	if err != nil {
		return line, err
	}
	status, err := client.Status(c.flags.command.Context())
	if err != nil {
		return line, err
	}
	return answer.NewStatus(status, false).Overview(c.name), nil
}

// printClusters queries the clusters concurrently. As text, it prints each line when it is ready, so that none waits for a timeout.
func printClusters(out *display.Output, all []*savedCluster, check bool) (err error) {
	lines, done, width := make([]answer.Cluster, len(all)), make(chan int), 0
	for i, c := range all {
		width = max(width, len(c.name))
		go func() { lines[i] = c.overview(); done <- i }()
	}
	var incomplete []string
	for range all {
		line := &lines[<-done]
		if !line.Complete {
			incomplete = append(incomplete, line.Target)
		}
		if t := display.NewText(out); out.IsText() {
			line.Line(t, width)
			_, failed := fmt.Fprintf(out.Out, "%s", t.Bytes())
			err = errors.Join(err, failed)
		}
	}
	err = errors.Join(err, out.Print(answer.Clusters{Clusters: lines}, func(*display.Text) {}))
	if check && err == nil {
		return answer.CheckClusters(lines...)
	}
	if slices.Sort(incomplete); err == nil && incomplete != nil {
		return cli.Errorf(cli.Incomplete, "incomplete: the status of %s is missing or not current", humanize.And(incomplete))
	}
	return err
}
