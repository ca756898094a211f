//go:build e2e && unix

package realkafka_test

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/jvm"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

// A streams group stores the hash that the Kafka version's own classes compute for its source and internal topics.
func TestStreamsMember(t *testing.T) {
	for _, version := range jvm.Selected(jvm.Versions()...) {
		if !strings.HasPrefix(version, "4.0.") { // 4.0 has no streams groups
			t.Run(version, func(t *testing.T) { testStreamsMember(t, version) })
		}
	}
}

func testStreamsMember(t *testing.T, version string) {
	ctx := await.Context(t)
	c := realkafka.Start(t, realkafka.Config{Version: version, Controllers: 1, Brokers: 1})
	created, err := c.Admin().CreateTopics(ctx, 2, 1, nil, "in", "out")
	require.NoError(t, err)
	require.NoError(t, created.Error())
	m, err := c.NewStreamsMember(ctx, "app", "one")
	require.NoError(t, err)
	require.NoError(t, m.Start(realkafka.Count, "out", "in"))
	await.True(t, "the member runs", func() bool {
		state, err := m.State()
		return err == nil && state == "RUNNING"
	})

	hasher, err := jvm.NewHasher(ctx, version)
	require.NoError(t, err)
	defer hasher.Close()
	topics, err := c.Admin().ListTopics(ctx, "in", "app-by-value-repartition", "app-count-changelog")
	require.NoError(t, err)
	hashes := map[string]int64{}
	rack := "rack-1"
	for name, topic := range topics {
		require.NoError(t, topic.Err, name)
		racks := make([][]*string, len(topic.Partitions))
		for i := range racks {
			racks[i] = []*string{&rack}
		}
		hashes[name], err = hasher.Topic(name, topicID(topic), racks)
		require.NoError(t, err)
	}
	want, err := hasher.Group(hashes)
	require.NoError(t, err)
	// The member may reach RUNNING shortly before one of its heartbeats stores the hash that covers all topics.
	var stored []int64
	await.Until(t, "the hash is stored", func() error {
		if stored = storedHashes(t, c, "app"); len(stored) == 0 || stored[len(stored)-1] != want {
			return fmt.Errorf("want %d as the last element of %d", want, stored)
		}
		return nil
	})

	require.NoError(t, m.Stop())
	await.True(t, "another hash is stored", func() bool { return len(storedHashes(t, c, "app")) > len(stored) })
}

func topicID(d kadm.TopicDetail) [16]byte { return d.ID }

// storedHashes returns the MetadataHash of each of a group's StreamsGroupMetadata records, in log order.
func storedHashes(t *testing.T, c *realkafka.Cluster, group string) []int64 {
	segments, err := filepath.Glob(filepath.Join(c.LogDir(1), "__consumer_offsets-*", "*.log"))
	require.NoError(t, err)
	lines, err := c.Dump(await.Context(t), segments...)
	require.NoError(t, err)
	var hashes []int64
	for _, line := range lines {
		_, record, ok := strings.Cut(line, ` key: {"type":"17","data":{"groupId":"`+group+`"}} payload: `)
		if !ok || record == "<null>" {
			continue
		}
		var value struct {
			Data struct {
				MetadataHash int64 `json:"metadataHash"`
			} `json:"data"`
		}
		require.NoError(t, json.Unmarshal([]byte(record), &value), record)
		hashes = append(hashes, value.Data.MetadataHash)
	}
	return hashes
}
