//go:build unix

package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/demo"
	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/internal/pause"
	"github.com/kraftside/kraftside/internal/recordbatch"
)

// capture copies the committed part of both logs to dir. It runs while the cluster is still up, so that the recording
// does not end with the members leaving. The metadata log is copied last, so that it covers everything in
// __consumer_offsets.
func (r *recorder) capture(ctx context.Context, dir string) (*demo.Manifest, error) {
	m := &demo.Manifest{KafkaVersion: r.cluster.Version(), ClusterID: r.cluster.ID, Steps: r.steps}
	ends, err := kadm.NewClient(r.client).ListEndOffsets(ctx, kafka.OffsetsTopic)
	if err != nil {
		return nil, err
	}
	if err := ends.Error(); err != nil {
		return nil, err
	}
	for p := range int32(offsetsPartitions) {
		end, _ := ends.Lookup(kafka.OffsetsTopic, p)
		name := fmt.Sprintf("%s-%d", kafka.OffsetsTopic, p)
		from := filepath.Join(r.cluster.LogDir(survivor), name)
		if err := copyLog(from, filepath.Join(dir, name), kafka.Offset(end.Offset)); err != nil {
			return nil, err
		}
	}
	if err := pause.For(ctx, quiet); err != nil { // let the metadata log get a newer record
		return nil, err
	}
	end, err := r.metadataEnd(ctx)
	if err != nil {
		return nil, err
	}
	from := r.cluster.MetadataDir(r.cluster.ControllerIDs()[0])
	if err := copyLog(from, filepath.Join(dir, filepath.Base(from)), end); err != nil {
		return nil, err
	}
	m.Hashes, err = storedHashes(ctx, r.cluster.Version(), dir)
	return m, err
}

// survivor is a broker that is still running at the end of the scenario.
const survivor = 2

// metadataEnd returns the high watermark of the metadata log.
func (r *recorder) metadataEnd(ctx context.Context) (kafka.Offset, error) {
	topic := kmsg.NewDescribeQuorumRequestTopic()
	topic.Topic = kafka.MetadataTopic
	topic.Partitions = append(topic.Partitions, kmsg.NewDescribeQuorumRequestTopicPartition())
	req := kmsg.NewPtrDescribeQuorumRequest()
	req.Topics = append(req.Topics, topic)
	resp, err := req.RequestWith(ctx, r.client)
	if err != nil {
		return 0, fmt.Errorf("describe quorum: %w", err)
	}
	if len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 || resp.Topics[0].Partitions[0].ErrorCode != 0 {
		return 0, fmt.Errorf("describe quorum: unexpected response %+v", resp)
	}
	return kafka.Offset(resp.Topics[0].Partitions[0].HighWatermark), nil
}

// copyLog copies the batches below end from a single-segment log.
func copyLog(from, to string, end kafka.Offset) error {
	segments, err := filepath.Glob(filepath.Join(from, "*.log"))
	if err != nil {
		return err
	}
	if len(segments) != 1 || filepath.Base(segments[0]) != segment {
		return fmt.Errorf("%s has segments %v, want a single segment starting at offset 0", from, segments)
	}
	log, err := os.ReadFile(segments[0])
	if err != nil {
		return err
	}
	rest, next := log, kafka.Offset(0)
	for next < end {
		b, after, err := recordbatch.Split(rest)
		if err != nil {
			return fmt.Errorf("%s: %w", segments[0], err)
		}
		next, rest = b.NextOffset(), after
	}
	if next != end {
		return fmt.Errorf("%s: no batch ends at offset %d", segments[0], end)
	}
	if err := os.Mkdir(to, 0o755); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(to, segment), log[:len(log)-len(rest)], 0o644)
}
