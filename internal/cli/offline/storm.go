package offline

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/kraftside/kraftside/internal/collect/batchheaders"
	"github.com/kraftside/kraftside/internal/collect/newproducers"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/protocol/logdir"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

// maxTails is the number of partitions whose last batch headers are read. The directories may belong to a running broker.
const maxTails = 2000

// findNewProducers testifies which partitions a storm of producer IDs writes to, if the metadata log ends during one. It searches the
// log directories that contain the files that were read.
func findNewProducers(v *pipeline.View, f *found, now int64) {
	if !v.Storms.ProducerIDs.IsStorming(now) {
		return
	}
	logDirs := map[string]bool{filepath.Dir(f.metadata.Dir): true}
	for _, p := range f.offsets {
		logDirs[filepath.Dir(p.Dir)] = true
	}
	var all []readings.NewProducers
	left := maxTails
	for topic := range v.Image.Topics().All() {
		for number := range topic.Partitions() {
			if strings.HasPrefix(topic.Name(), "__") || left == 0 {
				break
			}
			files := recentlyWritten(logDirs, logdir.PartitionName(topic.Name(), number), v.Storms.ProducerIDs.Surge.Since)
			if files == nil {
				continue
			}
			left--
			tail := newproducers.Tail{FirstID: v.Storms.FirstID}
			batchheaders.InActiveSegment(files, files.End()-newproducers.TailOffsets, tail.Add)
			if result, isStorm := tail.Result(topic.Name(), number); isStorm {
				all = append(all, result)
				break
			}
		}
	}
	v.Readings.Update(kafka.NoNode, func(n *readings.Node) { n.NewProducers = all })
}

// recentlyWritten returns the files of a partition if its active segment was modified since a time, and otherwise nil.
func recentlyWritten(logDirs map[string]bool, partition string, since int64) *logdir.Listing {
	for dir := range logDirs {
		files, err := logdir.List(filepath.Join(dir, partition))
		if err != nil || len(files.Segments) == 0 {
			continue
		}
		if info, err := os.Stat(files.Segments[len(files.Segments)-1].Path); err == nil && info.ModTime().UnixMilli() >= since {
			return &files
		}
	}
	return nil
}
