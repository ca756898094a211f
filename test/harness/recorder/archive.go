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
	"io/fs"
	"os"
	"path/filepath"

	"github.com/klauspost/compress/zstd"

	"github.com/kraftside/kraftside/internal/app/demo/recording"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/kafka"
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
const maxSize = 1_500_000

// Pack adds a manifest to dir as a JSON file with the given name, and writes dir to a zip archive.
func Pack(archive, dir, name string, manifest any) error {
	text, err := json.MarshalIndent(manifest, "", " ")
	if err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(dir, name), append(text, '\n'), 0o644); err != nil {
		return err
	}
	return Zip(archive, dir)
}

// Zip writes dir to a zip archive. It uses Zstandard, which fewer tools can read, only if the archive would otherwise be too large.
func Zip(archive, dir string) error {
	var b bytes.Buffer
	for _, method := range []uint16{zip.Deflate, zstd.ZipMethodWinZip} {
		b.Reset()
		if err := compress(&b, dir, method); err != nil {
			return err
		}
		if b.Len() <= maxSize {
			return os.WriteFile(archive, b.Bytes(), 0o644)
		}
	}
	kept := filepath.Join(os.TempDir(), filepath.Base(archive)) // it takes long to record again
	return errors.Join(fmt.Errorf("the recording is %d bytes, which exceeds the limit of %d; it is kept as %s", b.Len(), maxSize, kept),
		os.WriteFile(kept, b.Bytes(), 0o644))
}

func compress(to io.Writer, dir string, method uint16) error {
	z := zip.NewWriter(to)
	z.RegisterCompressor(zip.Deflate, func(w io.Writer) (io.WriteCloser, error) { return flate.NewWriter(w, flate.BestCompression) })
	z.RegisterCompressor(zstd.ZipMethodWinZip, zstd.ZipCompressor(zstd.WithEncoderLevel(zstd.SpeedBestCompression)))
	err := fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			return err
		}
		file, err := z.CreateHeader(&zip.FileHeader{Name: name, Method: method})
		if err == nil {
			_, err = file.Write(content)
		}
		return err
	})
	return errors.Join(err, z.Close())
}
