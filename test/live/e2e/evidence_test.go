//go:build unix

package e2e

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups/record"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/internal/protocol/wire"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	metadatarecord "github.com/kraftside/kraftside/metadatalog/record"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// verifyEvidence looks up every record that an explanation cites. Each record must exist, have the cited type, and
// refer to the cited group or topic.
func verifyEvidence(t testing.TB, v *pipeline.View, dirs logDirs, explained map[string][]api.Rebalance) error {
	p := readMetadata(t, dirs.metadata)
	p.offsetsTopic, _ = v.Image.Topics().ByName(kafka.OffsetsTopic)
	for _, dir := range dirs.offsets {
		p.readOffsets(t, dir)
	}
	found := 0
	for id, list := range explained {
		for _, r := range list {
			for i := range r.Causes {
				n, err := p.check(id, &r.Causes[i])
				if err != nil {
					return fmt.Errorf("group %s: %w\n%s", id, err, encode(t, r))
				}
				found += n
			}
		}
	}
	require.Positive(t, found)
	return nil
}

// readMetadata reads a copy of a metadata log that starts at offset 0.
func readMetadata(t testing.TB, dir string) *logRecords {
	p := &logRecords{metadata: map[kafka.Offset]metadataRow{}, offsets: map[offsetsPlace]offsetsRow{}}
	if err := metadatalog.ReadDir(dir, kafka.UnknownOffset, p); !errors.Is(err, recordbatch.ErrPartial) {
		require.NoError(t, err)
	}
	return p
}

// readOffsets indexes the records from one replica of a __consumer_offsets partition.
func (p *logRecords) readOffsets(t testing.TB, dir string) {
	segment, err := os.ReadFile(filepath.Join(dir, firstSegment))
	require.NoError(t, err)
	log := "offsets" + strings.TrimPrefix(filepath.Base(dir), kafka.OffsetsTopic)
	var records recordbatch.Decoder
	var keys record.Decoder
	for len(segment) > 0 {
		var b recordbatch.Batch
		if b, segment, err = recordbatch.Split(segment); errors.Is(err, recordbatch.ErrPartial) {
			return
		}
		require.NoError(t, err)
		require.NoError(t, records.Start(&b))
		for r := (recordbatch.Record{}); !b.IsControl() && records.Next(&r); {
			key, err := keys.Key(r.Key)
			require.NoError(t, err)
			p.offsets[offsetsPlace{log, r.Offset}] = offsetsRow{key.Type().RecordName(), key.Owner(), r.Value == nil}
		}
	}
}

type offsetsPlace struct {
	log    string // as in api.Evidence
	offset kafka.Offset
}

type offsetsRow struct {
	name, group string
	tombstone   bool
}

// logRecords indexes the records of both logs by offset.
type logRecords struct {
	metadata     map[kafka.Offset]metadataRow
	offsets      map[offsetsPlace]offsetsRow
	offsetsTopic interface{ ID() kafka.TopicID }
}

// metadataRow is a record of the metadata log.
type metadataRow struct {
	name, json string
	at         int64 // Unix milliseconds
}

// LoadSnapshot implements metadatalog.Sink.
func (p *logRecords) LoadSnapshot(*metadatalog.SnapshotReader) error {
	return errors.New("the log does not begin at offset 0")
}

// Append implements metadatalog.Sink.
func (p *logRecords) Append(b *recordbatch.Batch) error {
	if b.IsControl() {
		return nil
	}
	var batches recordbatch.Decoder
	var decoder metadatarecord.Decoder
	if err := batches.Start(b); err != nil {
		return err
	}
	for r := (recordbatch.Record{}); batches.Next(&r); {
		m, version, err := decoder.Decode(r.Value)
		if err != nil {
			return err
		}
		p.metadata[r.Offset] = metadataRow{m.Type().RecordName(), string(m.AppendJSON(nil, version, wire.HideSecrets)), r.Timestamp}
	}
	return batches.Err()
}

// Reset implements metadatalog.Sink.
func (p *logRecords) Reset(reason error) error { return reason }

// Progress implements metadatalog.Sink.
func (p *logRecords) Progress(metadatalog.Progress) error { return nil }

// check looks up the records that a cause cites, and returns the number of records looked up.
func (p *logRecords) check(group string, c *api.Cause) (looked int, err error) {
	for i := range c.Evidence {
		if err := p.find(group, &c.Evidence[i], subjects(c)); err != nil {
			return 0, err
		}
	}
	if c.Trigger == nil {
		return len(c.Evidence), nil
	}
	about := subjects(c)
	switch c.Trigger.Kind {
	case "coordinatorMoved":
		about = []string{fmt.Sprintf(`"partitionId":%d,"topicId":"%s"`, partitionOf(group), p.offsetsTopic.ID())}
	case "regexRefresh":
		about = []string{`"topicId":`} // the creation of any topic
	}
	for i := range c.Trigger.Evidence {
		if err := p.find(group, &c.Trigger.Evidence[i], about); err != nil {
			return 0, err
		}
	}
	return len(c.Evidence) + len(c.Trigger.Evidence), nil
}

// subjects returns JSON fragments that identify what a cause is about. A relevant metadata record contains at least one
// of them.
func subjects(c *api.Cause) (all []string) {
	if c.TopicID != nil {
		all = append(all, fmt.Sprintf(`"topicId":"%s"`, c.TopicID))
	}
	if c.Field != nil && *c.Field == "id" {
		all = append(all, fmt.Sprintf(`"topicId":"%s"`, c.Before[0]))
	}
	for _, e := range c.Evidence {
		var broker int
		if e.Detail != nil {
			if _, err := fmt.Sscanf(*e.Detail, "broker %d ", &broker); err == nil {
				all = append(all, fmt.Sprintf(`"brokerId":%d,`, broker))
			}
		}
	}
	return all
}

// find looks up the record that evidence e cites, and returns an error if it does not match.
func (p *logRecords) find(group string, e *api.Evidence, about []string) error {
	if e.Log != "metadata" {
		return p.findInOffsets(group, e)
	}
	row, ok := p.metadata[e.Offset]
	switch {
	case !ok || row.name != e.Record:
		return fmt.Errorf("%s is cited at metadata offset %d, but the record there is %q", e.Record, e.Offset, row.name)
	case !slices.ContainsFunc(about, func(a string) bool { return strings.Contains(row.json, a) }):
		return fmt.Errorf("%s at metadata offset %d mentions none of %q: %s", e.Record, e.Offset, about, row.json)
	}
	return nil
}

func (p *logRecords) findInOffsets(group string, e *api.Evidence) error {
	want := offsetsRow{e.Record, group, e.Detail != nil && *e.Detail == "tombstone"}
	if got := p.offsets[offsetsPlace{e.Log, e.Offset}]; got != want {
		return fmt.Errorf("offset %d of %s is %+v, not %+v", e.Offset, e.Log, got, want)
	}
	return nil
}

const offsetsPartitions = 4

// partitionOf returns a group's __consumer_offsets partition, using Java's String.hashCode of its ASCII ID.
func partitionOf(id string) int32 {
	var h int32
	for _, c := range id {
		h = 31*h + c
	}
	if h < 0 {
		h = -h
	}
	return h % offsetsPartitions
}
