package demo

import (
	"archive/zip"
	"bytes"
	_ "embed" // of the recording
	"encoding/json"
	"fmt"

	"github.com/kraftside/kraftside/internal/app/demo/recording"
	"github.com/kraftside/kraftside/kafka"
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

// Recording holds a cluster's metadata log and its __consumer_offsets partitions, from the first record on, and its log
// end offsets over time. It is immutable.
type Recording struct {
	Manifest
	cluster *recording.Recording
}

//go:embed recording.zip
var embedded []byte

// Open returns the recording that is embedded in the binary.
func Open() (*Recording, error) {
	r, err := Read(embedded)
	if err != nil {
		return nil, fmt.Errorf("read the recording: %w", err)
	}
	return r, nil
}

// Read parses a recording that this repository's tests have made. It is a zip archive with a Manifest and the cluster's logs.
func Read(archive []byte) (*Recording, error) {
	z, err := zip.NewReader(bytes.NewReader(archive), int64(len(archive)))
	if err != nil {
		return nil, err
	}
	manifest, err := recording.ReadFile(z, ManifestFile)
	if err != nil {
		return nil, err
	}
	r := new(Recording)
	if err := json.Unmarshal(manifest, &r.Manifest); err != nil {
		return nil, fmt.Errorf("%s: %w", ManifestFile, err)
	}
	r.cluster, err = recording.Read(z)
	return r, err
}
