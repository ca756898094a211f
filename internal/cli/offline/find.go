package offline

import (
	"cmp"
	"errors"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/logfile"
	"github.com/kraftside/kraftside/internal/protocol/logdir"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
)

// found holds the log files that were located for reading.
type found struct {
	metadata  *logfile.Partition   // nil if only the groups are read
	offsets   []*logfile.Partition // one replica of each partition, sorted by partition
	clusterID string               // empty if no log directory identifies the cluster
	bytes     int64
}

// find locates the metadata log and the __consumer_offsets partitions.
func find(d Dirs) (*found, error) {
	var f found
	var metadataErr, err error
	if d.Metadata != "" {
		f.metadata, metadataErr = findMetadata(d.Metadata)
	}
	f.offsets, err = findOffsets(d.Offsets)
	// A ZooKeeper-mode broker's directory may be given for both logs, although it holds only the groups.
	if metadataErr != nil && (len(f.offsets) == 0 || !errors.Is(metadataErr, logdir.ErrZooKeeper)) {
		return nil, metadataErr
	}
	if err != nil {
		return nil, err
	}
	partitions := slices.Clone(f.offsets)
	if f.metadata != nil {
		partitions = append(partitions, f.metadata)
	}
	for _, p := range partitions {
		for _, file := range p.Files {
			f.bytes += file.Size
		}
		if err := f.checkCluster(filepath.Dir(p.Dir)); err != nil {
			return nil, err
		}
	}
	return &f, nil
}

// findMetadata returns the metadata log in dir.
func findMetadata(dir string) (*logfile.Partition, error) {
	partitions, err := logfile.Find([]string{dir}, logfile.Metadata)
	if err != nil {
		return nil, err
	}
	if info, err := os.Stat(dir); err == nil && !info.IsDir() || partitions[0].Log != logfile.Metadata {
		return nil, cli.Errorf(cli.BadUsage,
			"--metadata-dir: %s is not a metadata log directory; expected a directory such as __cluster_metadata-0", dir)
	}
	return partitions[0], nil
}

// findOffsets searches dirs and returns one replica of each __consumer_offsets partition.
func findOffsets(dirs []string) ([]*logfile.Partition, error) {
	copies := make(map[int32][]*logfile.Partition)
	for _, dir := range dirs {
		partitions, err := logfile.Find([]string{dir}, logfile.Offsets)
		if err != nil {
			return nil, err
		}
		for _, p := range partitions {
			if p.Log != logfile.Offsets || p.Number == logfile.Unknown {
				return nil, cli.Errorf(cli.BadUsage,
					"--offsets-dir: %s is not named like a %s partition; expected a directory such as %s, "+
						"or its parent",
					dir, kafka.OffsetsTopic, logdir.PartitionName(kafka.OffsetsTopic, 7))
			}
			copies[p.Number] = append(copies[p.Number], p)
		}
	}
	var chosen []*logfile.Partition
	for _, number := range slices.Sorted(maps.Keys(copies)) {
		best, err := longest(copies[number])
		if err != nil {
			return nil, err
		}
		chosen = append(chosen, best)
	}
	return chosen, nil
}

// longest returns the most up-to-date replica of a partition, comparing the last leader epoch first and then the log
// end offset. A former leader may have more records, but later leaders never received them.
func longest(copies []*logfile.Partition) (best *logfile.Partition, err error) {
	if len(copies) == 1 {
		return copies[0], nil
	}
	var bestEpoch kafka.Epoch
	var bestEnd kafka.Offset
	for _, p := range copies {
		epoch, end, err := endOf(p)
		if err != nil {
			return nil, err
		}
		if best == nil || cmp.Or(cmp.Compare(epoch, bestEpoch), cmp.Compare(end, bestEnd)) > 0 {
			best, bestEpoch, bestEnd = p, epoch, end
		}
	}
	return best, nil
}

// endOf returns the leader epoch of a partition's last batch, and the log end offset. Corruption is treated as the end
// of the log, and is reported later, during replay.
func endOf(p *logfile.Partition) (epoch kafka.Epoch, end kafka.Offset, err error) {
	last := p.Files[len(p.Files)-1]
	file, err := logdir.Open(last.Path)
	if err != nil {
		return 0, 0, err
	}
	defer file.Close()
	epoch, end = kafka.UnknownEpoch, last.Base
	if n := len(p.Files); n > 1 && last.Size == 0 {
		// The segment was just rolled, so take the epoch from the previous one.
		before := *p
		before.Files = p.Files[:n-1]
		epoch, _, err = endOf(&before)
		return epoch, end, err
	}
	r := recordbatch.NewReader(file, 0)
	for {
		b, err := r.Next()
		var damage *recordbatch.Error
		if err == io.EOF || errors.As(err, &damage) {
			return epoch, end, nil
		}
		if err != nil {
			return 0, 0, err
		}
		epoch, end = b.LeaderEpoch, b.NextOffset()
	}
}

// checkCluster reads the cluster ID from a log directory and checks that it matches the other directories. A partition
// copied on its own has no cluster ID.
func (f *found) checkCluster(logDir string) error {
	meta, err := logdir.ReadMeta(logDir)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return err
	case meta.ClusterID == "": // old ZooKeeper-mode brokers did not record it
	case f.clusterID == "":
		f.clusterID = meta.ClusterID
	case f.clusterID != meta.ClusterID:
		return cli.Errorf(cli.BadUsage, "%s belongs to cluster %s, but the other directories belong to cluster %s; "+
			"use directories from a single cluster",
			logDir, humanize.Name(meta.ClusterID), humanize.Name(f.clusterID))
	}
	return nil
}
