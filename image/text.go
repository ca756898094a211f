package image

import (
	"fmt"

	"github.com/kraftside/kraftside/internal/protocol/wire"
	"github.com/kraftside/kraftside/metadatalog/record"
)

// String identifies the image by its provenance. AppendText returns its content. The linker keeps every String method, so
// calling AppendText here would add the JSON encoders of all records to the sidecar's binary.
func (m *MetadataImage) String() string { return "metadata image at " + m.provenance.String() }

// AppendText appends the image to b in the debug format that delta.Parse reads:
//
//	offset 42, epoch 3, appended 1700000000000
//	TopicRecord v0 {"name":"orders","topicId":"VKIYxBdkSg6b6atw_nVOjg"}
func (m *MetadataImage) AppendText(b []byte, secrets wire.Secrets) []byte {
	b = fmt.Appendf(b, "%s, appended %d\n", m.provenance, m.provenance.AppendTime)
	// Write fails only if the callback does.
	_ = m.Write(func(r record.Message, version int16) error {
		b = AppendRecordText(b, r, version, secrets)
		return nil
	})
	return b
}

// AppendRecordText appends one record to b as a line in the debug format.
func AppendRecordText(b []byte, r record.Message, version int16, secrets wire.Secrets) []byte {
	b = fmt.Appendf(b, "%s v%d ", r.Type().RecordName(), version)
	if secrets == wire.HideSecrets {
		return append(record.AppendJSONRedacted(b, r, version), '\n')
	}
	return append(r.AppendJSON(b, version, secrets), '\n')
}
