//go:build e2e && unix

package situations

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/jvm"
	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/test/harness/testbed"
)

var report = flag.String("report", "", "`file` to write the output for each situation to")

// testCluster is a cluster that kraftside reads through every kind of source.
type testCluster struct {
	*testbed.Cluster
	t       *testing.T // the current situation
	root    *testing.T // owns the sidecars, which outlive the situation that starts them
	tools   *tools
	sources []*source
	report  strings.Builder
	before  string // a copy of a store from before the situations
	stuck   bool   // a situation could not be reproduced
}

// source is one way for kraftside to read the cluster: a running sidecar, or the log files.
type source struct {
	name      string
	sidecar   *testbed.Sidecar // nil for files
	isStopped bool
}

// localBroker is the broker whose disk a sidecar reads.
const localBroker = 1

func newTestCluster(t *testing.T, config realkafka.Config) *testCluster {
	s := &testCluster{t: t, root: t}
	s.Cluster = testbed.Start(t, config)
	s.tools = newTools(t, jvm.Newest)
	s.startAll()
	return s
}

func (s *testCluster) startAll() {
	s.sources = []*source{
		s.observer("controllers", filepath.Join(s.t.TempDir(), "store")),
		s.sidecar("disk", s.t.TempDir(), "--metadata.source", "dir", "--metadata.dir", s.LogDir(localBroker)),
		{name: "files"},
	}
}

// observer starts a sidecar that reads from the controllers.
func (s *testCluster) observer(name, dir string) *source {
	return s.sidecar(name, dir, "--metadata.source", "quorum", "--metadata.controllers", strings.Join(s.ControllerBootstrap(), ","))
}

// keepStore saves a copy of the current store for the situation that the reopened method returns.
func (s *testCluster) keepStore() {
	w := s.sources[0]
	s.eventually("the sidecar has caught up", func() error {
		if text := s.ask(w, "status", "-o", "wide"); !strings.Contains(text, "no lag") {
			return errors.New(text)
		}
		return nil
	})
	w.stop(s.t)
	s.before = filepath.Join(s.t.TempDir(), "store")
	require.NoError(s.t, os.CopyFS(s.before, os.DirFS(w.sidecar.Store)))
	s.sources[0] = s.observer(w.name, w.sidecar.Store)
}

// reopened returns a situation in which a sidecar starts from the store that keepStore saved. It must show the same
// history as a sidecar that ran throughout.
func (s *testCluster) reopened() situation {
	return situation{name: "a store from before all this is opened", kafka: func(facts) bool { return true }, reproduce: func() error {
		old := s.observer("controllers, with an old store", s.before)
		s.sources = append(s.sources, old)
		s.eventually("both sidecars report the same history", func() error {
			was, is := s.ask(s.sources[0], "history", "--since", "2h", "-o", "wide"), s.ask(old, "history", "--since", "2h", "-o", "wide")
			if is != was {
				return fmt.Errorf("sidecar that ran throughout:\n%s\nsidecar with the old store:\n%s", was, is)
			}
			return nil
		})
		return nil
	}}
}

// sidecar starts a sidecar with its store in dir. It must keep running until the test stops it.
func (s *testCluster) sidecar(name, dir string, args ...string) *source {
	flags := append([]string{"--kafka.bootstrap", strings.Join(s.Bootstrap(), ","), "--groups.scope", "all"}, args...)
	w := &source{name: name, sidecar: testbed.NewSidecar(s.root, flags...)}
	w.sidecar.Store, w.sidecar.AdminAddress = dir, testbed.FreeAddress(s.t)
	w.sidecar.Start(s.root)
	s.root.Cleanup(func() { w.stop(s.root) })
	return w
}

// stop stops a sidecar, and fails the test if it had already exited.
func (w *source) stop(t *testing.T) {
	if !w.isStopped {
		w.sidecar.Stop(t)
		w.isStopped = true
	}
}

// save appends the buffered text to the report file.
func (s *testCluster) save() {
	if *report == "" {
		return
	}
	f, err := os.OpenFile(*report, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	require.NoError(s.t, err)
	defer f.Close()
	_, err = f.WriteString(s.report.String())
	require.NoError(s.t, err)
	s.report.Reset()
}

// ask runs a kraftside command against a source and returns its output.
func (s *testCluster) ask(w *source, args ...string) string {
	var flags []string
	if w.sidecar == nil {
		flags = []string{"--metadata-dir", s.newestFiles()}
	} else {
		flags = []string{"--server", w.sidecar.URL()}
	}
	out, failed, err := testbed.Run(s.t, slices.Concat(args, flags, []string{"--utc"})...)
	if err != nil && out == "" {
		return fmt.Sprintf("%v: %s", err, failed)
	}
	return out
}

// newestFiles returns the most recently written metadata log directory, which belongs to a running server.
func (s *testCluster) newestFiles() (newest string) {
	var written time.Time
	for _, id := range append(s.ControllerIDs(), s.BrokerIDs()...) {
		segments, err := filepath.Glob(filepath.Join(s.MetadataDir(id), "*.log"))
		require.NoError(s.t, err)
		for _, file := range segments {
			if info, err := os.Stat(file); err == nil && info.ModTime().After(written) {
				newest, written = s.MetadataDir(id), info.ModTime()
			}
		}
	}
	return newest
}

// run makes a change with one of Kafka's tools, as an operator would.
func (s *testCluster) run(tool, args string) error {
	text, err := s.tools.ask(s.tools.changeConfig, tool, strings.Join(s.Bootstrap(), ","), args)
	if err == nil && strings.Contains(text, "Error") {
		err = fmt.Errorf("%s %s: %s", tool, args, text)
	}
	return err
}

// do is like run, but fails the test on error.
func (s *testCluster) do(tool, args string) { require.NoError(s.t, s.run(tool, args)) }

// eventually polls until check returns nil. It polls slowly, to leave the CPU to Kafka.
func (s *testCluster) eventually(what string, check func() error) {
	s.t.Helper()
	await.Until(s.t, what, func() error {
		err := check()
		if err != nil {
			time.Sleep(500 * time.Millisecond)
		}
		return err
	})
}
