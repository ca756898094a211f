package sidecar

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/collect/access"
	"github.com/kraftside/kraftside/internal/config"
)

// A running sidecar moves to a better level as soon as it can, and never to a worse one that an outage might explain.
func TestSourcesNeverDegrade(t *testing.T) {
	c := config.Default()
	c.Offsets.Source = config.OffsetsAuto
	polling, topic := &access.Report{}, &access.Report{ReadsOffsets: true}
	full := &access.Report{ReadsOffsets: true, Controllers: []string{"c:1"}}
	noGroupYet := &access.Report{ReadsOffsets: true, Provisional: true}
	for name, change := range map[string]struct {
		from, to *access.Report
		restarts bool
	}{
		"READ is granted":           {polling, topic, true},
		"CLUSTER_ACTION is granted": {topic, full, true},
		"nothing changes":           {topic, topic, false},
		"the controllers are down":  {full, topic, false},
		"READ is revoked":           {topic, polling, false},
		"the topic appears":         {noGroupYet, topic, false},
		"the topic is hidden":       {noGroupYet, polling, true},
	} {
		require.Equal(t, change.restarts, chooseSources(c, change.to).replaces(chooseSources(c, change.from)), name)
	}

	c = config.Default()
	c.Metadata.Controllers = []string{"c:1"}
	require.False(t, c.MayPoll())
	require.Equal(t, access.Full, chooseSources(c, polling).level(), "configured sources are kept")
}

func TestGroupsUpgradeWhileLogIsRead(t *testing.T) {
	c := config.Default()
	c.Offsets.Source = config.OffsetsAuto
	old := chooseSources(c, &access.Report{Controllers: []string{"c:1"}})
	next := old.recheck(c, &access.Report{ReadsOffsets: true})
	require.True(t, next.replaces(old))
	require.Equal(t, access.Full, next.level())
	require.False(t, old.recheck(c, &access.Report{}).replaces(old))
}

func TestOnlyPolledListsAreHidden(t *testing.T) {
	settings := config.Default()
	settings.Kafka.Bootstrap = []string{"b:9092"}
	refused := &access.Report{Checks: []access.Check{
		{Data: access.Topics, Problem: "not authorized", ACL: "--topic '*'"}, {Data: access.Groups, Problem: "not authorized", ACL: "--group '*'"},
	}}
	timedOut := &access.Report{Checks: []access.Check{{Data: access.Topics, Problem: "timed out"}}}
	for name, c := range map[string]struct {
		sources
		denied, want []string
	}{
		"both are polled":         {sources{refused, true, true}, nil, []string{"topics", "groups"}},
		"the metadata is polled":  {sources{refused, true, false}, nil, []string{"topics"}},
		"both logs are read":      {sources{refused, false, false}, nil, nil},
		"a timeout is no refusal": {sources{timedOut, true, true}, nil, nil},
		"one topic has an ACL":    {sources{new(access.Report), true, true}, []string{"orders"}, []string{"topics"}},
	} {
		require.Equal(t, c.want, c.describe(settings, c.denied).Hidden, name)
	}

	old, allowed := &sources{refused, true, true}, &access.Report{Checks: []access.Check{{Data: access.Topics}}}
	require.Equal(t, refused.Checks[:1], old.recheck(settings, timedOut).report.Checks, "a timeout does not end a denial")
	require.Equal(t, allowed.Checks, old.recheck(settings, allowed).report.Checks)
}
