//go:build e2e && unix

package access

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/kraftside/kraftside/internal/answer/describe"
	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/jvm"
	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/test/harness/testbed"
	"github.com/kraftside/kraftside/web/api"
)

// TestOpenByDefault uses Amazon MSK's default setting, under which an application's ACLs hide its topic and group from
// kraftside although any made-up name is allowed.
func TestOpenByDefault(t *testing.T) {
	w := newWorldWithoutACLs(t, realkafka.Config{
		Version: jvm.Newest, Controllers: 1, Brokers: 1,
		Properties: map[string]string{"allow.everyone.if.no.acl.found": "true", "auto.create.topics.enable": "true"},
	})
	w.createTopic(t, "orders", 1)
	w.Grant(t, testbed.Allow("application", kadm.OpRead).Topics("orders").Groups("private"))
	for _, group := range []string{"healthy-classic", "private"} {
		w.join(t, group, "orders").awaitPartitions(t, 1)
	}
	w.createTopic(t, "gone", 1)
	w.join(t, "orphan", "gone").awaitPartitions(t, 1)
	_, err := w.Admin().DeleteTopic(t.Context(), "gone")
	require.NoError(t, err)

	for _, source := range []string{"kafka", "poll"} {
		connection := append(w.connection(polling), "--metadata.source", "poll", "--offsets.source", source)
		s := startSidecar(t, connection...)
		s.awaitReady(t)
		var status api.Status
		await.Until(t, "the diagnosis distinguishes the hidden topic from the missing topic", func() error {
			var orphan explanation
			if err := s.Decode(t, &orphan, "explain", "orphan"); err != nil {
				return err
			}
			status = *s.awaitReady(t)
			if len(status.Access.Missing) == 0 || !hasFinding(orphan.Diagnosis, "topicMissing") {
				return fmt.Errorf("%+v, %+v", status.Access, orphan.Diagnosis)
			}
			return nil
		})
		require.Contains(t, status.Access.Missing[0].Do, "--operation Describe --topic orders")
		require.Contains(t, status.Access.Notes[0], "first ACL locks out")
		require.Contains(t, status.Health.Partial, "lower bounds")
		var healthy explanation
		require.NoError(t, s.Decode(t, &healthy, "explain", "healthy-classic"))
		require.False(t, hasFinding(healthy.Diagnosis, "topicMissing"), "%+v", healthy.Diagnosis)
		require.Contains(t, describe.NotChecked(healthy.Diagnosis), "DESCRIBE on them: orders")
		if source == "poll" {
			_, err := s.Text(t, "explain", "never-listed")
			require.ErrorContains(t, err, "that kraftside may describe")
		}
		text, err := s.Text(t, "status")
		require.NoError(t, err)
		t.Logf("status with offsets.source=%s:\n%s", source, text)
		s.Stop(t)
	}

	for group, isMissing := range map[string]bool{"healthy-classic": false, "orphan": true} {
		out, _, err := testbed.Answer(t, append([]string{"explain", group, "-o", "json"}, w.connection(polling)...)...)
		require.NoError(t, err)
		var e explanation
		require.NoError(t, json.Unmarshal([]byte(out), &e))
		require.Equal(t, isMissing, hasFinding(e.Diagnosis, "topicMissing"), "one-shot: %s", out)
	}
	text, _, err := testbed.Answer(t, append([]string{"config", "check", "--connect", "--metadata.source", "poll"}, w.connection(polling)...)...)
	require.NoError(t, err)
	require.NotContains(t, text, "all topics")
	require.Contains(t, text, "lists and counts omit any topics")
	t.Logf("config check:\n%s", text)

	topics, err := w.Admin().ListTopics(t.Context())
	require.NoError(t, err)
	require.Equal(t, []string{"orders"}, topics.Names(), "no request created a topic")
}

// TestWithoutACLs checks that a principal that sees nothing is not told that all is well.
func TestWithoutACLs(t *testing.T) {
	w := newWorldWithoutACLs(t, realkafka.Config{Version: jvm.Newest, Controllers: 1, Brokers: 1})
	w.createTopic(t, "orders", 1)
	w.join(t, "billing", "orders").awaitPartitions(t, 1)
	run := func(command string) (string, error) {
		out, _, err := testbed.Answer(t, append(strings.Fields(command), w.connection(polling)...)...)
		return out, err
	}
	out, err := run("status")
	require.NoError(t, err)
	require.Regexp(t, "^UNKNOWN .* ACLs may hide topics and groups", out)
	out, err = run("whatif --restart-broker 1")
	require.ErrorContains(t, err, "exit status 6")
	require.Contains(t, out, "UNKNOWN  ")
	_, err = run("whatif --add-partitions orders=2")
	require.ErrorContains(t, err, "or ACLs hide it")

	w.Grant(t, testbed.Allow(polling, kadm.OpDescribe).Topics("*").Groups("*"))
	await.Until(t, "the prediction is complete", func() error {
		out, err = run("whatif --restart-broker 1")
		return err
	})
	require.Contains(t, out, "orders-0")
}

func hasFinding(d *api.Diagnosis, kind string) bool {
	return d != nil && slices.ContainsFunc(d.Findings, func(f api.Finding) bool { return f.Kind == kind })
}
