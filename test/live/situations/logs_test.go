//go:build e2e && unix

package situations

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/kraftside/kraftside/test/harness/realkafka"
)

// TestLogs replaces the metadata log that kraftside has been following.
func TestLogs(t *testing.T) {
	s := newTestCluster(t, realkafka.Config{Controllers: 1, Brokers: 2})
	s.do("TopicCommand", "--create --topic orders --replica-assignment 1:2,2:1")
	// A sidecar also reports "no lag" between two fetches, and this log will be gone before the copied store could
	// catch up.
	s.eventually("the sidecar has seen the topic", func() error {
		if text := s.ask(s.sources[0], "history", "--since", "2h"); len(lacking("history", text, []string{`topic orders was created`})) > 0 {
			return errors.New(text)
		}
		return nil
	})
	s.keepStore()
	backup := filepath.Join(t.TempDir(), "backup")
	s.play([]situation{
		{
			name: "the controller's disk is restored from a backup",
			reproduce: func() error {
				if err := s.offline(func() error { return os.CopyFS(backup, os.DirFS(s.LogDir(3001))) }); err != nil {
					return err
				}
				s.do("TopicCommand", "--create --topic late --replica-assignment 1:2,2:1")
				return s.offline(func() error {
					return errors.Join(os.RemoveAll(s.LogDir(3001)), os.CopyFS(s.LogDir(3001), os.DirFS(backup)), s.forgetMetadata())
				})
			},
			kafka: healthy, history: []string{`topic late was created`, `the metadata log was truncated to offset \d+`, `broker 1 restarted`},
			without: []string{"files"}, // the files contain only the new log
		},
		{
			name: "the controller is reformatted",
			reproduce: func() error {
				return s.offline(func() error { return errors.Join(s.FormatAgain(3001), s.forgetMetadata()) })
			},
			kafka: healthy, history: []string{`a new metadata log began`}, without: []string{"files"},
		},
		{
			name:      "a topic is created in the new log",
			reproduce: func() error { return s.run("TopicCommand", "--create --topic new --replica-assignment 1:2,2:1") },
			kafka:     healthy, history: []string{`topic new was created`},
		},
		{
			name: "a store from before all this is opened", kafka: healthy,
			reproduce: func() error {
				old := s.observer("controllers, with an old store", s.before)
				s.sources = append(s.sources, old)
				s.eventually("the sidecar has the history of both logs", func() error {
					text := s.ask(old, "history", "--since", "2h")
					if len(lacking("history", text, []string{`topic orders was created`, `a new metadata log began`, `topic new was created`})) > 0 {
						return errors.New(text)
					}
					return nil
				})
				return nil
			},
		},
		{
			name:      "another cluster is at the same addresses",
			reproduce: s.Replace,
			status:    []string{`The output is not current`, `another cluster|belong`}, without: []string{"files"},
		},
	})
}

// offline stops all servers, calls do, and restarts them.
func (s *testCluster) offline(do func() error) error {
	return errors.Join(s.StopBroker(1), s.StopBroker(2), s.StopController(3001), do(), s.StartController(3001), s.StartBroker(1), s.StartBroker(2))
}

// forgetMetadata deletes the brokers' copies of the metadata log, so that they refetch it from the controller.
func (s *testCluster) forgetMetadata() error {
	return errors.Join(os.RemoveAll(s.MetadataDir(1)), os.RemoveAll(s.MetadataDir(2)))
}
