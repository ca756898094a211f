//go:build e2e && linux

package notifications

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"math"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/kafka"
)

// Kafka fails on a record version that it does not know, so the sidecars read a copy of their broker's logs, in which records are
// replaced. The copy ignores errors, because a sidecar notices if nothing arrives.

// noOp is the end of a batch with one NoOpRecord: the frame version, the type, its version, no tags and no headers.
var noOp = []byte{1, 20, 0, 0, 0}

// newerRecords holds what each sidecar finds in place of a NoOpRecord: an unknown type, or a newer version.
var newerRecords = map[int32][]byte{1: {1, 120, 0, 0, 0}, 2: {1, 20, 9, 0, 0}, 3: {1, 9, 9, 0, 0}}

// mirrorLogs keeps copying a broker's metadata log and __consumer_offsets to the directory that it returns. Once injects is set, it
// replaces one metadata record, and gives all commits of the poisoned group a newer version.
func (s *scenario) mirrorLogs(id int32, injects *atomic.Bool) string {
	const checkpoint = "replication-offset-checkpoint"
	m, newer := &mirror{from: s.LogDir(id), to: s.t.TempDir()}, newerRecords[id]
	m.copyFile("meta.properties")
	copyLogs := func() {
		m.copyLog("__cluster_metadata-0", math.MaxInt64, func(batch []byte) {
			if injects.Load() && newer != nil && bytes.HasSuffix(batch, noOp) {
				copy(batch[len(batch)-len(noOp):], newer)
				newer = nil
			}
		})
		highWatermarks, _ := os.ReadFile(filepath.Join(m.from, checkpoint))
		for line := range strings.Lines(string(highWatermarks)) {
			var partition, end int64
			if _, err := fmt.Sscanf(line, kafka.OffsetsTopic+" %d %d", &partition, &end); err == nil {
				m.copyLog(fmt.Sprint(kafka.OffsetsTopic, "-", partition), kafka.Offset(end), func(batch []byte) {
					if injects.Load() {
						raiseCommitVersions(batch)
					}
				})
			}
		}
		m.write(checkpoint, highWatermarks)
	}
	copyLogs()
	done := make(chan struct{})
	s.t.Cleanup(func() { <-done })
	go func() {
		defer close(done)
		for pause.For(s.t.Context(), 200*time.Millisecond) == nil {
			copyLogs()
		}
	}()
	return m.to
}

// raiseCommitVersions changes the version of the poisoned group's commits in a batch.
func raiseCommitVersions(batch []byte) {
	key := fmt.Appendf(nil, "\x00\x01\x00%c%s\x00%c%s", len(poisonedGroup), poisonedGroup, len(poisonedTopic), poisonedTopic)
	for _, rest, found := bytes.Cut(batch, key); found; _, rest, found = bytes.Cut(rest, key) {
		const partitionBytes = 4
		if length, n := binary.Varint(rest[partitionBytes:]); length > 0 {
			rest[partitionBytes+n+1] = 99
		}
	}
}

// mirror copies files between two log directories.
type mirror struct{ from, to string }

func (m *mirror) copyFile(name string) {
	if content, err := os.ReadFile(filepath.Join(m.from, name)); err == nil {
		m.write(name, content)
	}
}

func (m *mirror) write(name string, content []byte) {
	path := filepath.Join(m.to, name)
	if len(content) > 0 && os.WriteFile(path+".tmp", content, 0o600) == nil {
		_ = os.Rename(path+".tmp", path)
	}
}

// copyLog appends the batches below end that the copy of a partition's first segment lacks, after passing each to edit.
func (m *mirror) copyLog(partition string, end kafka.Offset, edit func(batch []byte)) {
	segment := filepath.Join(partition, "00000000000000000000.log")
	_ = os.MkdirAll(filepath.Join(m.to, partition), 0o755)
	m.copyFile(filepath.Join(partition, "partition.metadata"))
	m.copyFile(filepath.Join(partition, "leader-epoch-checkpoint"))
	log, _ := os.ReadFile(filepath.Join(m.from, segment))
	copied, _ := os.ReadFile(filepath.Join(m.to, segment))
	out, _ := os.OpenFile(filepath.Join(m.to, segment), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	defer out.Close()
	for batch, rest, err := recordbatch.Split(log[min(len(copied), len(log)):]); err == nil; batch, rest, err = recordbatch.Split(rest) {
		b := batch.Bytes()
		if kafka.Offset(binary.BigEndian.Uint64(b)) >= end {
			return
		}
		edit(b)
		const crcAt = 17
		binary.BigEndian.PutUint32(b[crcAt:], crc32.Checksum(b[crcAt+4:], crc32.MakeTable(crc32.Castagnoli)))
		_, _ = out.Write(b)
	}
}
