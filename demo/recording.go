package demo

import (
	"archive/zip"
	"bytes"
	"cmp"
	_ "embed" // of the recording
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/internal/recordbatch"
)

// ManifestFile is the name of the file that holds a recording's Manifest.
const ManifestFile = "manifest.json"

// Manifest describes a recording.
type Manifest struct {
	KafkaVersion string `json:"kafkaVersion"`
	ClusterID    string `json:"clusterId"`
	// Steps are the steps of the scenario, in order.
	Steps []Step `json:"steps"`
	// Hashes lists every record that stores a hash, as decoded by Kafka's own dump tool, ordered by partition and
	// offset.
	Hashes []StoredHash `json:"hashes"`
}

// Step is an action that was performed on the cluster during the recording.
type Step struct {
	At   int64  `json:"at"` // when it began, in Unix milliseconds
	Text string `json:"text"`
}

// StoredHash is a metadata hash that a coordinator stored in a consumer, share or streams group metadata record (types
// 3, 11 and 17).
type StoredHash struct {
	Partition    int32        `json:"partition"`
	Offset       kafka.Offset `json:"offset"`
	Type         int          `json:"type"`
	Group        string       `json:"group"`
	Epoch        int32        `json:"epoch"`
	MetadataHash int64        `json:"metadataHash,string"`
}

// Recording holds a cluster's metadata log and its __consumer_offsets partitions, from the first record on. It is
// immutable.
type Recording struct {
	Manifest
	events []event
}

// event is one item on a recording's timeline: a scenario step or a record batch.
type event struct {
	at        int64 // Unix milliseconds
	step      string
	partition int32 // of __consumer_offsets, or metadata, or none for a step
	batch     recordbatch.Batch
}

const (
	metadata int32 = -1
	none     int32 = -2
)

//go:embed recording.zip
var embedded []byte

// Open returns the recording that is embedded in the binary.
func Open() (*Recording, error) {
	r, err := read(embedded)
	if err != nil {
		return nil, fmt.Errorf("read the recording: %w", err)
	}
	return r, nil
}

// maxFile is the size limit for one file in a recording, in bytes.
const maxFile = 16 << 20

// read parses a recording, which is a zip archive that contains a Manifest and log segments in Kafka's partition
// directory layout.
func read(archive []byte) (*Recording, error) {
	z, err := zip.NewReader(bytes.NewReader(archive), int64(len(archive)))
	if err != nil {
		return nil, err
	}
	manifest, err := readFile(z, ManifestFile)
	if err != nil {
		return nil, err
	}
	r := new(Recording)
	if err := json.Unmarshal(manifest, &r.Manifest); err != nil {
		return nil, fmt.Errorf("%s: %w", ManifestFile, err)
	}
	for _, s := range r.Steps {
		r.events = append(r.events, event{at: s.At, step: s.Text, partition: none})
	}
	segments, err := fs.Glob(z, "*/*.log")
	if err != nil {
		return nil, err
	}
	for _, name := range segments {
		if err := r.addSegment(z, name); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
	}
	// On equal timestamps, a step comes before its effects, and metadata before the group records that depend on it.
	slices.SortStableFunc(r.events, func(a, b event) int {
		return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.partition, b.partition))
	})
	return r, nil
}

func readFile(files fs.FS, name string) ([]byte, error) {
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

// errWrongLog means that a directory in a recording belongs to neither the metadata log nor __consumer_offsets.
var errWrongLog = errors.New("neither the metadata log nor a partition of " + kafka.OffsetsTopic)

// addSegment adds a log segment's batches to the recording. Each batch gets the timestamp of its newest record, raised
// if necessary to the timestamp of the preceding batch, because log order is more reliable than clocks.
func (r *Recording) addSegment(files fs.FS, name string) error {
	partition, err := partitionOf(path.Dir(name))
	if err != nil {
		return err
	}
	rest, err := readFile(files, name)
	if err != nil {
		return err
	}
	at := int64(0)
	for len(rest) > 0 {
		var b recordbatch.Batch
		if b, rest, err = recordbatch.Split(rest); err != nil {
			return err
		}
		at = max(at, b.MaxTimestamp)
		r.events = append(r.events, event{at: at, partition: partition, batch: b})
	}
	return nil
}

func partitionOf(dir string) (int32, error) {
	if dir == kafka.MetadataTopic+"-0" {
		return metadata, nil
	}
	digits, ok := strings.CutPrefix(dir, kafka.OffsetsTopic+"-")
	n, err := strconv.ParseUint(digits, 10, 31)
	if !ok || err != nil {
		return 0, errWrongLog
	}
	return int32(n), nil
}

// partitions returns the recorded partitions of __consumer_offsets, in ascending order.
func (r *Recording) partitions() (all []int32) {
	for _, e := range r.events {
		if e.partition >= 0 && !slices.Contains(all, e.partition) {
			all = append(all, e.partition)
		}
	}
	slices.Sort(all)
	return all
}
