package main

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/image/loader"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/metadatalog/record"
)

// bench holds the state of one benchmark run.
type bench struct {
	result
	file   string
	id     metadatalog.SnapshotID
	runs   int
	image  *image.MetadataImage
	change record.PartitionChangeRecord
}

// loadImage loads the snapshot as a starting sidecar does.
func (b *bench) loadImage() (*image.MetadataImage, error) {
	f, err := os.Open(b.file)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	r, err := metadatalog.NewSnapshotReader(b.id, f)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	l := loader.New(image.Empty(), loader.Options{})
	err = l.LoadSnapshot(b.id.EndOffset, b.id.Epoch, r.LastContainedLogTimestamp(), r.Next)
	return l.Image(), err
}

// coldLoad measures the first load of the metadata snapshot in this process.
func (b *bench) coldLoad() (err error) {
	empty := liveHeap()
	start := time.Now()
	b.image, err = b.loadImage()
	b.ColdLoadMs = milliseconds(time.Since(start))
	if err != nil {
		return err
	}
	b.Topics, b.PeakRssBytes = b.image.Topics().NumTopics(), peakRSS()
	b.HeapBytes = liveHeap() - empty
	return nil
}

// load measures subsequent, warm loads of the metadata snapshot.
func (b *bench) load() (err error) {
	var times []time.Duration
	for range b.runs {
		b.image = nil
		runtime.GC()
		start := time.Now()
		if b.image, err = b.loadImage(); err != nil {
			return err
		}
		times = append(times, time.Since(start))
	}
	b.LoadMs = milliseconds(median(times))
	return nil
}

// verifyRoundTrip compares the records that the image writes with the snapshot file, to check that the packed
// representation loses nothing.
func (b *bench) verifyRoundTrip() error {
	f, err := os.Open(b.file)
	if err != nil {
		return err
	}
	defer f.Close()
	r, err := metadatalog.NewSnapshotReader(b.id, f)
	if err != nil {
		return err
	}
	defer r.Close()
	file := &fileRecords{reader: r}
	var frame []byte
	err = b.image.Write(func(m record.Message, _ int16) error {
		want, version, err := file.next()
		if err != nil {
			return err
		}
		// Encode with the file's record version, which may differ from the one that the image picks for its
		// metadata.version.
		if frame, err = record.AppendFrame(frame[:0], m, version); err != nil {
			return err
		}
		if !bytes.Equal(frame, want) {
			return fmt.Errorf("record %d, %s: the image has %x, but the file has %x", file.n, m.Type().RecordName(), frame, want)
		}
		return nil
	})
	if err != nil {
		return err
	}
	if _, _, err := file.next(); err != io.EOF {
		return fmt.Errorf("the file has more than the %d records that the image writes", file.n)
	}
	return nil
}

// fileRecords reads the data records of a snapshot one by one.
type fileRecords struct {
	reader  *metadatalog.SnapshotReader
	batch   recordbatch.Batch
	decoder recordbatch.Decoder
	started bool
	n       int
}

func (f *fileRecords) next() (frame []byte, version int16, err error) {
	var r recordbatch.Record
	for !f.started || !f.decoder.Next(&r) {
		if f.started && f.decoder.Err() != nil {
			return nil, 0, f.decoder.Err()
		}
		if f.batch, err = f.reader.Next(); err != nil {
			return nil, 0, err
		}
		if err = f.decoder.Start(&f.batch); err != nil {
			return nil, 0, err
		}
		f.started = true
	}
	f.n++
	return r.Value, int16(r.Value[2]), nil // frame version, type, version: one byte each here
}

func milliseconds(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }

func median(times []time.Duration) time.Duration {
	slices.Sort(times)
	return times[len(times)/2]
}

func liveHeap() uint64 {
	var m runtime.MemStats
	for range 3 {
		runtime.GC()
	}
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}

// peakRSS returns the process's peak resident memory in bytes, or 0 if the system does not report it.
func peakRSS() uint64 {
	status, err := os.ReadFile("/proc/self/status")
	if err != nil {
		return 0
	}
	_, rest, _ := strings.Cut(string(status), "VmHWM:")
	kilobytes, _, _ := strings.Cut(strings.TrimSpace(rest), " ")
	n, err := strconv.ParseUint(kilobytes, 10, 64)
	if err != nil {
		return 0
	}
	return n * 1024
}
