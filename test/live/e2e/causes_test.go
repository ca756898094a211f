//go:build e2e && unix

package e2e

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/protocol/logdir"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/jvm"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

// TestCauses reproduces each cause of a rebalance with real members and real changes, and compares the explanations
// with the Kafka version's golden file in testdata/causes. Older Kafka versions run only the scenes whose outcome
// differs there.
func TestCauses(t *testing.T) {
	parallel(t)
	for _, version := range versions(t) {
		if !strings.HasPrefix(version, "4.0.") { // see TestUpgraded
			t.Run(version, func(t *testing.T) {
				t.Parallel()
				causes(t, version)
			})
		}
	}
}

// sceneSpec declares a scene, which is a sequence of test scenarios with its own groups and topics.
type sceneSpec struct {
	name string
	kind groups.Type
	play func(*scene)
	// older is set if the scene also runs on older releases. alone is set if it changes brokers, which would disturb
	// concurrent scenes.
	older, alone bool
}

func sceneSpecs() []sceneSpec {
	return []sceneSpec{
		{name: "counting", kind: groups.Streams, play: streamsGroup, older: true},
		{name: "passing", kind: groups.Streams, play: streamsMembers, older: true},
		{name: "joining", kind: groups.Consumer, play: memberJoins, older: true},
		{name: "subscribing", kind: groups.Consumer, play: subscriptionChanges},
		{name: "topics", kind: groups.Consumer, play: topicsChange},
		{name: "matching", kind: groups.Consumer, play: expressions},
		{name: "silent", kind: groups.Consumer, play: membersTimeOut},
		{name: "static", kind: groups.Consumer, play: staticMember, older: true},
		{name: "assigned", kind: groups.Consumer, play: assignorChanges, older: true},
		{name: "holding", kind: groups.Consumer, play: neverReconciles},
		{name: "later", kind: groups.Consumer, play: targetLater},
		{name: "both", kind: groups.Consumer, play: twoGroups},
		{name: "sharing", kind: groups.Share, play: shareGroup, older: true},
		{name: "classic", kind: groups.Classic, play: classicGroup},
		{name: "cooperative", kind: groups.Classic, play: cooperativeGroup},
		{name: "converted", kind: groups.Consumer, play: conversion, older: true},
		{name: "racks", kind: groups.Consumer, play: racksChange, alone: true},
	}
}

func causes(t *testing.T, version string) {
	newest := version == jvm.Newest
	config := realkafka.Config{Version: version, Controllers: 1, Properties: logsStay()}
	if !newest {
		config.Brokers = 1
	}
	s := newStage(newWorld(t, config).recordAs("causes"))
	t.Run("at once", func(t *testing.T) {
		for _, a := range sceneSpecs() {
			if !a.alone && (newest || a.older) {
				t.Run(a.name, func(t *testing.T) {
					t.Parallel()
					a.play(s.scene(t, a.name, a.kind))
				})
			}
		}
	})
	for _, a := range sceneSpecs() {
		if a.alone && newest {
			t.Run(a.name, func(t *testing.T) { a.play(s.scene(t, a.name, a.kind)) })
		}
	}
	if newest {
		s.requireSharedBatch(t)
	}
	s.requireExplanations(t, true)
}

// requireExplanations is the last step of a run. It checks the explanations of all scenes against the logs and the
// golden file. If history is true, it also checks them against the history of metadata changes.
func (s *stage) requireExplanations(t *testing.T, history bool) {
	s.all.awaitCaughtUp(t)
	c := &explanationsCheck{Groups: slices.Sorted(maps.Keys(s.ids)), History: history}
	s.awaitCheck(t, "the logs support the explanations", check{Explanations: c})
	s.recorder.requireTranscripts(t, s.Version())
}

// logsStay returns broker properties that retain both logs in full, since they are reread at the end. They also let
// writes for several groups share a batch.
func logsStay() map[string]string {
	return map[string]string{
		"metadata.log.max.record.bytes.between.snapshots": "100000000",
		"group.coordinator.append.linger.ms":              "50",
	}
}

// requireSharedBatch checks that some batch contains epoch bumps for both groups of twoGroups.
func (s *stage) requireSharedBatch(t *testing.T) {
	const partition = bothIn
	s.log.awaitEnd(t)
	var bumps [][]kafka.Offset // one list per group
	for id := range s.ids {
		if strings.HasPrefix(id, "both-") {
			var list []kafka.Offset
			for _, stored := range s.log.of(id) {
				list = append(list, kafka.Offset(stored.Offset))
			}
			bumps = append(bumps, list)
		}
	}
	require.Len(t, bumps, 2)
	leader := s.leader(t, kafka.OffsetsTopic, partition)
	dir := copyDir(t, filepath.Join(s.LogDir(leader), logdir.PartitionName(kafka.OffsetsTopic, partition)))
	b, err := os.ReadFile(filepath.Join(dir, firstSegment))
	require.NoError(t, err)
	for len(b) > 0 {
		var batch recordbatch.Batch
		batch, b, err = recordbatch.Split(b)
		require.NoError(t, err)
		within := func(at kafka.Offset) bool { return at >= batch.BaseOffset && at <= batch.LastOffset() }
		if slices.ContainsFunc(bumps[0], within) && slices.ContainsFunc(bumps[1], within) {
			return
		}
	}
	require.Fail(t, "no batch contains the epoch bumps of both groups", "%v", bumps)
}
