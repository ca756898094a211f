package delta

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/protocol/wire"
	"github.com/kraftside/kraftside/metadatalog/record"
	"github.com/kraftside/kraftside/test/harness/fields"
)

// notKept lists the record fields that an image does not retain.
var notKept = []string{
	".UnknownTags",
	"ProducerIdsRecord.BrokerID", "ProducerIdsRecord.BrokerEpoch", // the broker that requested the IDs
	"ClientQuotaRecord.Remove", // marks the removal of a quota
}

// Every record field that is not in notKept must affect both Equal and the text format, and must survive a round trip
// through a store.
func TestStoredFields(t *testing.T) {
	for _, name := range []string{
		"FeatureLevelRecord", "RegisterBrokerRecord", "RegisterControllerRecord", "TopicRecord", "PartitionRecord", "ConfigRecord",
		"ClientQuotaRecord", "ProducerIdsRecord", "AccessControlEntryRecord", "UserScramCredentialRecord", "DelegationTokenRecord",
	} {
		empty := func() *record.Message { m := record.New(name); return &m }
		made := func(m *record.Message) *image.MetadataImage { return imageOfStored(t, *m) }
		assert.Empty(t, fields.Forgotten(empty, func(full, other *record.Message) bool {
			return made(full).Equal(made(other))
		}, notKept...), "fields that MetadataImage.Equal ignores")
		assert.Empty(t, fields.Forgotten(empty, func(full, other *record.Message) bool {
			return string(made(full).AppendText(nil, wire.ShowSecrets)) == string(made(other).AppendText(nil, wire.ShowSecrets))
		}, notKept...), "fields missing from the image's text format")
	}
}

// imageOfStored returns the image that m produces, after a round trip through the stored form.
func imageOfStored(t *testing.T, m record.Message) *image.MetadataImage {
	d := New(image.Empty())
	require.NoError(t, d.Replay(&record.FeatureLevelRecord{Name: image.MetadataVersionFeature, FeatureLevel: 33}))
	if p, ok := m.(*record.PartitionRecord); ok {
		require.NoError(t, d.Replay(&record.TopicRecord{Name: "t", TopicID: p.TopicID}))
		p.LeaderRecoveryState /= 60 // only 0 and 1 are valid
	}
	require.NoError(t, d.Replay(m))
	at := image.Provenance{Offset: 5, Epoch: 1, AppendTime: 9}
	next := d.Apply(at)

	var whole [][]byte
	require.NoError(t, next.WriteParts(func(m record.Message, version int16) error {
		frame, err := record.AppendFrame(nil, m, version)
		whole = append(whole, frame)
		return err
	}))
	var edits [][]byte
	for _, e := range d.PartEdits() {
		edits = append(edits, e.Frame)
	}
	restored := restoreStored(t, next, whole, at)
	require.Equal(t, string(next.AppendText(nil, wire.ShowSecrets)), string(restored.AppendText(nil, wire.ShowSecrets)), "the whole image")
	require.True(t, next.Equal(restoreStored(t, next, edits, at)), "incremental image changes")
	return restored
}

func restoreStored(t *testing.T, m *image.MetadataImage, parts [][]byte, at image.Provenance) *image.MetadataImage {
	r := NewRestore()
	require.NoError(t, r.Directories(m.Topics().Directories()))
	for _, frame := range parts {
		require.NoError(t, r.Part(frame))
	}
	for topic := range m.Topics().All() {
		for chunk, rows := range topic.Rows() {
			if chunk == 0 {
				require.NoError(t, r.Topic(topic.ID(), topic.Name(), rows))
			} else {
				require.NoError(t, r.Chunk(chunk, rows))
			}
		}
	}
	return r.Apply(at)
}
