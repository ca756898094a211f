//go:build unix

package recorder

import (
	"archive/zip"
	"bytes"
	"compress/flate"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/internal/recordbatch"
	"github.com/kraftside/kraftside/internal/recording"
)

// Segment is the name of a log's first segment, which is the only one in a recording.
const Segment = "00000000000000000000.log"

// Save stops recording, and writes the responses and the logs to dir. The logs end at the sidecar's current view, so
// they hold only committed records. broker must have an in-sync replica of every partition of __consumer_offsets.
func (r *Recorder) Save(dir string, broker int32) error {
	v := r.sidecar.View()
	if err := r.Stop(); err != nil {
		return err
	}
	err := copyLog(r.cluster.MetadataDir(r.cluster.ControllerIDs()[0]), dir, v.Image.Provenance().Offset+1)
	for _, p := range v.Partitions {
		if p.Next > 0 {
			name := fmt.Sprintf("%s-%d", kafka.OffsetsTopic, p.Partition)
			err = errors.Join(err, copyLog(filepath.Join(r.cluster.LogDir(broker), name), dir, p.Next))
		}
	}
	return errors.Join(err, os.WriteFile(filepath.Join(dir, recording.ResponsesFile), r.responses.Bytes(), 0o644))
}

// copyLog copies the batches below end from the partition directory from to a directory of the same name in dir.
func copyLog(from, dir string, end kafka.Offset) error {
	file := filepath.Join(from, Segment)
	log, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	rest := log
	for next := kafka.Offset(0); next < end; {
		var b recordbatch.Batch
		if b, rest, err = recordbatch.Split(rest); err != nil {
			return fmt.Errorf("%s, offset %d of %d: %w", file, next, end, err)
		}
		next = b.NextOffset()
	}
	to := filepath.Join(dir, filepath.Base(from))
	if err := os.Mkdir(to, 0o755); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(to, Segment), log[:len(log)-len(rest)], 0o644)
}

// maxSize limits the size of an archive in bytes, because it is committed, and may be embedded in the binary.
const maxSize = 1_000_000

// Pack adds a manifest to dir as a JSON file with the given name, and writes dir to a zip archive.
func Pack(archive, dir, name string, manifest any) error {
	text, err := json.MarshalIndent(manifest, "", " ")
	if err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(dir, name), append(text, '\n'), 0o644); err != nil {
		return err
	}
	var b bytes.Buffer
	z := zip.NewWriter(&b)
	z.RegisterCompressor(zip.Deflate, func(w io.Writer) (io.WriteCloser, error) {
		return flate.NewWriter(w, flate.BestCompression)
	})
	if err := errors.Join(z.AddFS(os.DirFS(dir)), z.Close()); err != nil {
		return err
	}
	if b.Len() > maxSize {
		return fmt.Errorf("the recording is %d bytes, which exceeds the limit of %d", b.Len(), maxSize)
	}
	return os.WriteFile(archive, b.Bytes(), 0o644)
}
