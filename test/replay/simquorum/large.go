package simquorum

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
)

// WriteLargeLogDir writes a broker's log directory, whose metadata log consists of a snapshot with the given number of
// topics. Each topic has a long name and no partitions, and takes about 300 bytes on disk and in memory. The snapshot
// ends at offset 1, so any running broker reports it as committed.
func WriteLargeLogDir(dir, clusterID string, broker kafka.NodeID, topics int) error {
	messages := []record.Message{&record.FeatureLevelRecord{Name: "metadata.version", FeatureLevel: 33}}
	for i := range topics {
		topic := &record.TopicRecord{Name: fmt.Sprintf("%0240d", i)}
		binary.BigEndian.PutUint64(topic.TopicID[:], uint64(i+1))
		messages = append(messages, topic)
	}
	values := make([][]byte, len(messages))
	for i, m := range messages {
		var err error
		if values[i], err = record.AppendFrame(nil, m, m.Type().HighestVersion()); err != nil {
			return err
		}
	}
	log := filepath.Join(dir, kafka.MetadataTopic+"-0")
	properties := fmt.Appendf(nil, "version=1\ncluster.id=%s\nnode.id=%d\n", clusterID, broker)
	return errors.Join(
		os.MkdirAll(log, 0o755),
		os.WriteFile(filepath.Join(dir, "meta.properties"), properties, 0o644),
		os.WriteFile(filepath.Join(log, "00000000000000000001-0000000001.checkpoint"), Snapshot(1, values...), 0o644),
	)
}
