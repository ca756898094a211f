package metadatalog

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/protocol/logdir/logdirtest"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
)

// startBesideDeadBroker starts a Dir without a position, whose Bound fails.
func startBesideDeadBroker(t *testing.T, log *logdirtest.Log) *dirTest {
	d := startDir(t, log, Position{}, kafka.UnknownOffset)
	d.bound.fails.Store(true)
	require.Empty(t, d.after(boundPatience-time.Second), "the broker may just be starting")
	return d
}

func TestDirReadsWhatAnUnfencingProves(t *testing.T) {
	frame := func(m record.Message) string {
		b, err := record.AppendFrame(nil, m, 0)
		require.NoError(t, err)
		return string(b)
	}
	bubble(t, func(t *testing.T, log *logdirtest.Log) {
		log.Append(1, frame(&record.RegisterBrokerRecord{BrokerID: 1, BrokerEpoch: 0}), "a")
		log.Append(1, frame(&record.BrokerRegistrationChangeRecord{BrokerID: 1, BrokerEpoch: 0, Fenced: unfences}))
		log.Append(1, frame(&record.RegisterBrokerRecord{BrokerID: 1, BrokerEpoch: 3}))
		log.Append(1, frame(&record.BrokerRegistrationChangeRecord{BrokerID: 1, BrokerEpoch: 3, Fenced: 1}))
		d := startBesideDeadBroker(t, log)
		require.Equal(t, []string{"0..1 epoch 1"}, d.after(time.Minute))
		require.False(t, d.sink.progress().Replaying)
		require.Equal(t, Unreachable, d.sink.progress().Problem.Kind)

		d.bound.end.Store(4)
		d.bound.fails.Store(false)
		require.Equal(t, []string{"2..2 epoch 1", "3..3 epoch 1"}, d.after(2*maxBackoff))
	})
}

func TestDirReadsWhatASnapshotProves(t *testing.T) {
	bubble(t, func(t *testing.T, log *logdirtest.Log) {
		log.Append(1, "a")
		log.Append(1, "b")
		log.Snapshot(1, 1, readKafkaFile(t, kafkaSnapshotName))
		require.Equal(t, []string{"0..0 epoch 1"}, startBesideDeadBroker(t, log).after(time.Minute))
	})
}

func TestDirReadsNothingWithoutProof(t *testing.T) {
	bubble(t, func(t *testing.T, log *logdirtest.Log) {
		log.Snapshot(0, 0, readKafkaFile(t, kafkaSnapshotName))
		log.Append(1, "a")
		require.Empty(t, startBesideDeadBroker(t, log).after(time.Minute))
	})
}
