//go:build e2e && unix

package scenarios

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/web/api"
)

// examine puts an open question to both sides of a blind trial. The question's directory gets the logs, and question.txt for the
// baseline. LABEL.txt has kraftside's answer: the status, and the explanation of each subject that it lists. LABEL.direct.txt has
// its answers about the scenario's own group and topic, which are only checked for false statements.
func (l *liveKraftside) examine(s *reproduction, label string) {
	s.together("question "+label, func() {
		l.poseToBaseline(s.testCluster, label)
		l.query(label+".txt", "status")
		for _, subject := range l.listedSubjects(label) {
			l.explain(label+".txt", label, subject)
		}
	})
	l.explain(label+".direct.txt", label, []string{s.group})
	l.explain(label+".direct.txt", label, []string{"--topic", s.group})
}

// poseToBaseline copies the logs as they are now, so that both sides read the same lines.
func (l *liveKraftside) poseToBaseline(c *testCluster, label string) {
	dir := filepath.Join(*liveOutput, "questions", label)
	assert.NoError(l.t, os.CopyFS(filepath.Join(dir, "applications"), os.DirFS(c.clientLogs)))
	for _, id := range slices.Concat(c.BrokerIDs(), c.ControllerIDs()) {
		log, err := os.ReadFile(c.ServerLog(id))
		assert.NoError(l.t, err)
		assert.NoError(l.t, os.WriteFile(filepath.Join(dir, fmt.Sprintf("node-%d.log", id)), log, 0o644))
	}
	question := fmt.Sprintf("It is %s UTC. What is wrong with this cluster, if anything?\nBrokers: %s\nControllers: %s\n",
		timestamp(time.Now()), strings.Join(c.Bootstrap(), ","), strings.Join(c.ControllerBootstrap(), ","))
	assert.NoError(l.t, os.WriteFile(filepath.Join(dir, "question.txt"), []byte(question), 0o644))
}

// listedSubjects returns the arguments of explain for each subject that the status lists.
func (l *liveKraftside) listedSubjects(label string) (subjects [][]string) {
	var status api.Status
	output := l.query(label+".json.txt", "status", "-o", "json")
	if err := json.NewDecoder(bytes.NewReader(output)).Decode(&status); err != nil {
		l.t.Logf("the status at %s is not JSON: %v", label, err)
	}
	for _, f := range status.Findings {
		subject := []string{"--cluster"}
		if f.Subject != nil && f.Subject.Name != "" {
			subject = []string{"--" + f.Subject.Kind, f.Subject.Name}
		}
		if !slices.ContainsFunc(subjects, func(listed []string) bool { return slices.Equal(listed, subject) }) {
			subjects = append(subjects, subject)
		}
	}
	if status.Attention != nil {
		for _, g := range status.Attention.Groups {
			subjects = append(subjects, []string{g.Group})
		}
	}
	return subjects
}

// explain saves the answer about a subject. For a group whose application has files, it also saves the answer with those.
func (l *liveKraftside) explain(file, label string, subject []string) {
	args := append([]string{"explain"}, subject...)
	l.query(file, args...)
	paths, err := filepath.Glob(filepath.Join(*liveOutput, "questions", label, "applications", subject[0]+".*"))
	assert.NoError(l.t, err)
	paths = slices.DeleteFunc(paths, func(path string) bool { return strings.Contains(filepath.Base(path), ".producer.") })
	for _, path := range paths {
		args = append(args, "--client-log", path)
	}
	if len(paths) > 0 {
		l.query(file, args...)
	}
}
