package record

import (
	"encoding/base64"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/protocol/wire"
)

// These subscriptions and assignments were captured from Kafka 4.4.0 clients. The Kafka Connect worker receives two
// tasks from a departed worker after a 25 s delay. The first Kafka Streams thread has a standby task and a warm-up
// task, and must rejoin immediately. The other thread must rejoin a minute later.
const (
	workerSent = "AAIAF2h0dHA6Ly8xMjcuMC4wLjE6MzExNTEvAAAAAAAAAAcAAAB2AAIAAAAtd29ya2VyLTEtMTIxODJlZmMtYmU5My00Y2M1LWFjMzctZGJmOGZkOWEwMTZhABdodHRwOi8vMTI3LjAuMC4xOjMxMTUxLwAAAAAAAAAHAAAAAQAEdGljawAAAAP/////AAAAAAAAAAIAAAAAAABhqA=="
	workerGot  = "AAIAAAAtd29ya2VyLTEtMTIxODJlZmMtYmU5My00Y2M1LWFjMzctZGJmOGZkOWEwMTZhABdodHRwOi8vMTI3LjAuMC4xOjMxMTUxLwAAAAAAAAAHAAAAAQAEdGljawAAAAIAAAABAAAAAwAAAAAAAAAA"
	threadSent = "AAAACwAAAAsBrgEWUbxIQZERqDTwDYoXAAAAAAAAAAEAAAAAAAAAAQAAAAAAABOw//8DAAAAAAAAAAA="
	threadGot  = "AAAACwAAAAsAAAAAAAAAAgAAAAAAAAADAAAAAAAAAAEABXN0LWluAAAAAwAAAAAAAAABAAAAAAAAAAEABXN0LWluAAAAAQAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=="
	otherGot   = "AAAACwAAAAsAAAADAAAAAAAAAAAAAAAAAAAAAAAAAAIAAAAAAAAAAAAAAAMAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAGipnL3Hw=="
)

func unbase(tb testing.TB, text string) []byte {
	b, err := base64.StdEncoding.DecodeString(text)
	require.NoError(tb, err)
	return b
}

func TestConnectProtocol(t *testing.T) {
	sent, err := ParseConnectSubscription(unbase(t, workerSent))
	require.NoError(t, err)
	require.Equal(t, &ConnectSubscription{URL: "http://127.0.0.1:31151/", ConfigOffset: 7, Owned: ConnectAssignment{
		ConfigOffset: 7, Assigned: []ProtocolTopicPartitions{{Topic: "tick", Partitions: []int32{ConnectorTask, 0, 2}}}, Delay: 25_000,
	}}, sent)
	got, err := ParseConnectAssignment(unbase(t, workerGot))
	require.NoError(t, err)
	require.Equal(t, &ConnectAssignment{ConfigOffset: 7, Assigned: []ProtocolTopicPartitions{{Topic: "tick", Partitions: []int32{1, 3}}}}, got)

	_, err = ParseConnectAssignment([]byte{0, 3})
	require.ErrorIs(t, err, ErrUnknownVersion)
}

func TestStreamsProtocol(t *testing.T) {
	sent, err := ParseStreamsSubscription(unbase(t, threadSent))
	require.NoError(t, err)
	require.Equal(t, []int32{11, 11}, []int32{sent.Version, sent.LatestVersion})
	got, err := ParseStreamsAssignment(unbase(t, threadGot))
	require.NoError(t, err)
	require.Equal(t, []StreamsTask{{0, 3}, {0, 1}}, got.Standby)
	got, err = ParseStreamsAssignment(unbase(t, otherGot))
	require.NoError(t, err)
	require.Equal(t, &StreamsAssignment{Active: []StreamsTask{{0, 0}, {0, 2}, {0, 3}}, NextRebalance: 1_798_088_881_951}, got)

	_, err = ParseStreamsAssignment([]byte{0, 0, 0, 12})
	require.ErrorIs(t, err, ErrUnknownVersion)
	_, err = ParseStreamsAssignment(unbase(t, threadGot)[:20])
	require.ErrorIs(t, err, wire.ErrTruncated)
}

// FuzzClientProtocols checks that no input causes a panic, and that declared lengths cannot make the result larger than
// the input.
func FuzzClientProtocols(f *testing.F) {
	for _, text := range []string{workerSent, workerGot, threadSent, threadGot, otherGot} {
		f.Add(unbase(f, text))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		if s, err := ParseConnectSubscription(b); err == nil {
			require.LessOrEqual(t, len(s.URL)+len(s.Owned.Assigned)+len(s.Owned.Revoked), len(b))
		}
		if a, err := ParseConnectAssignment(b); err == nil {
			tasks := 0
			for _, c := range append(a.Assigned, a.Revoked...) {
				tasks += len(c.Partitions)
			}
			require.LessOrEqual(t, 4*tasks, len(b))
		}
		if s, err := ParseStreamsSubscription(b); err == nil {
			require.LessOrEqual(t, s.Version, int32(highestStreamsVersion))
		}
		if a, err := ParseStreamsAssignment(b); err == nil {
			require.LessOrEqual(t, 8*len(a.Standby), len(b))
		}
	})
}
