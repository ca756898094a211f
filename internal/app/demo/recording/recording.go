// Package recording reads what a sidecar saw of a real cluster: the metadata log, __consumer_offsets, and the brokers'
// responses to requests for everything that is in neither log, such as log end offsets. test/harness/recorder creates such
// recordings, and internal/app/demo/internal/replay plays them.
package recording

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/kafka"
)

// Recording holds a cluster's logs from the first record on, and its brokers' responses. It is immutable.
type Recording struct {
	// Batches holds the batches of all logs in timestamp order.
	Batches []Batch
	// Responses is ordered oldest first.
	Responses []Response
	// Snapshots is ordered oldest first. It is empty unless the consumers ran on Kubernetes.
	Snapshots []Snapshot
}

// Batch is a record batch and its position on a recording's timeline.
type Batch struct {
	recordbatch.Batch
	// At is the timestamp of the newest record in Unix milliseconds, raised if necessary to the preceding batch's
	// timestamp, because log order is more reliable than clocks.
	At int64
	// Partition is a partition of __consumer_offsets, or Metadata.
	Partition int32
}

// Metadata is the Batch.Partition of the metadata log.
const Metadata int32 = -1

// Read parses a recording, which consists of ResponsesFile, log segments in Kafka's partition directory layout, and
// optionally SnapshotsFile.
func Read(files fs.FS) (*Recording, error) {
	segments, err := fs.Glob(files, "*/*.log")
	if err != nil {
		return nil, err
	}
	r := new(Recording)
	for _, name := range segments {
		if err := r.addSegment(files, name); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
	}
	// On equal timestamps, metadata comes before the group records that depend on it.
	slices.SortStableFunc(r.Batches, func(a, b Batch) int {
		return cmp.Or(cmp.Compare(a.At, b.At), cmp.Compare(a.Partition, b.Partition))
	})
	if r.Responses, err = readResponses(files); err != nil {
		return nil, fmt.Errorf("%s: %w", ResponsesFile, err)
	}
	if r.Snapshots, err = readSnapshots(files); err != nil {
		return nil, fmt.Errorf("%s: %w", SnapshotsFile, err)
	}
	return r, nil
}

// maxFile is the size limit for one file in a recording, in bytes.
const maxFile = 16 << 20

// ReadFile returns the content of one file of a recording. It fails if the file is implausibly large.
func ReadFile(files fs.FS, name string) ([]byte, error) {
	f, err := files.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	b, err := io.ReadAll(io.LimitReader(f, maxFile+1))
	if err == nil && len(b) > maxFile {
		err = fmt.Errorf("%s: more than %d bytes", name, maxFile)
	}
	return b, err
}

func (r *Recording) addSegment(files fs.FS, name string) error {
	partition, err := partitionOf(path.Dir(name))
	if err != nil {
		return err
	}
	rest, err := ReadFile(files, name)
	if err != nil {
		return err
	}
	for b := (Batch{Partition: partition}); len(rest) > 0; {
		if b.Batch, rest, err = recordbatch.Split(rest); err != nil {
			return err
		}
		b.At = max(b.At, b.MaxTimestamp)
		r.Batches = append(r.Batches, b)
	}
	return nil
}

// errWrongLog means that a directory in a recording belongs to neither the metadata log nor __consumer_offsets.
var errWrongLog = errors.New("neither the metadata log nor a partition of " + kafka.OffsetsTopic)

func partitionOf(dir string) (int32, error) {
	if dir == kafka.MetadataTopic+"-0" {
		return Metadata, nil
	}
	digits, ok := strings.CutPrefix(dir, kafka.OffsetsTopic+"-")
	n, err := strconv.ParseUint(digits, 10, 31)
	if !ok || err != nil {
		return 0, errWrongLog
	}
	return int32(n), nil
}

// Partitions returns the partitions of __consumer_offsets that hold records, in ascending order.
func (r *Recording) Partitions() (all []int32) {
	for i := range r.Batches {
		if p := r.Batches[i].Partition; p != Metadata && !slices.Contains(all, p) {
			all = append(all, p)
		}
	}
	slices.Sort(all)
	return all
}
