package convert

import (
	"fmt"
	"strings"
	"time"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/store"
	"github.com/kraftside/kraftside/web/api"
)

// StoreStatus converts a store's status to its API form.
func StoreStatus(s store.Status) *api.StoreStatus {
	return &api.StoreStatus{Format: store.Format, Bytes: s.Bytes, Persisting: s.Persisting, Reason: api.OrNull(s.Reason)}
}

// GroupsStatus returns the status of the __consumer_offsets reader. It leaves Counts unset.
func GroupsStatus(v *pipeline.View, source string, now time.Time) api.GroupsStatus {
	s := api.GroupsStatus{
		Scope: string(v.Scope), Source: api.OrNull(source), Partitions: OffsetsPartitions(v, now),
		Problem: newGroupsProblem(v.Assignment.Problem),
	}
	if percent, _ := v.LoadProgress(now); percent < 100 {
		s.LoadedPercent = &percent
	}
	return s
}

// MetadataStatus returns the status of v's metadata log reader at the given time.
func MetadataStatus(v *pipeline.View, source string, now time.Time) api.MetadataStatus {
	at, progress := v.Image.Provenance(), &v.Metadata
	leader, _ := v.Leader()
	current := v.Freshness(now).Metadata() == pipeline.Current
	if !current && progress.Problem != nil {
		leader = kafka.NoNode // another controller may have taken over
	}
	m := api.MetadataStatus{
		Source: api.OrNull(source), Offset: api.Offset(at.Offset), HighWatermark: api.Offset(progress.HighWatermark),
		Leader: api.Node(leader),
	}
	if progress.Replaying { // the partial image is hidden, but its progress is not
		m.Offset = api.Offset(progress.Delivered.Offset - 1)
	}
	if at.Epoch >= 0 {
		m.Epoch = new(at.Epoch)
	}
	if m.Polled = polledImage(v.Image); m.Polled == nil && at.AppendTime > 0 {
		m.WrittenAt = api.TimeOf(at.AppendTime)
	}
	if lag, ok := MetadataLag(v, now); ok {
		m.LagMs = new(lag.Milliseconds())
	}
	if !progress.SilentSince.IsZero() && !current {
		m.SilentSince = api.TimeOf(progress.SilentSince.UnixMilli())
	}
	if s := progress.Snapshot; s != nil {
		m.Snapshot = &api.SnapshotProgress{ID: s.ID.String(), Bytes: s.Position, Size: s.Size}
	}
	if p := progress.Problem; p != nil {
		m.Problem = &api.Problem{
			Kind: string(p.Kind), Message: withoutAdvice(p.Error(), p.Advice), Advice: p.Advice,
			Since: api.TimeOf(p.Since.UnixMilli()), Attempts: p.Attempts,
		}
	}
	if v.Refused != nil {
		m.Refused = new(v.Refused.Error())
	}
	return m
}

// MetadataLag returns 0 if the image includes every record known to be committed, and otherwise the age of the image's
// last record. It returns false while the lag is unknown.
func MetadataLag(v *pipeline.View, now time.Time) (time.Duration, bool) {
	switch v.Metadata.Lag() {
	case 0: // as of the last high watermark, which may be old itself
		return 0, v.Freshness(now).Metadata() == pipeline.Current
	case -1:
		return 0, false
	}
	at := v.Image.Provenance().AppendTime
	if at <= 0 {
		return 0, false
	}
	return max(0, now.Sub(time.UnixMilli(at))), true
}

// withoutAdvice strips the trailing advice from a problem's text.
func withoutAdvice(text, advice string) string { return strings.TrimSuffix(text, "; "+advice) }

// KafkaStatus describes the cluster according to m.
func KafkaStatus(m *image.MetadataImage) api.KafkaStatus {
	return api.KafkaStatus{MetadataVersion: api.OrNull(MetadataVersion(m)), Brokers: m.Cluster().NumBrokers()}
}

// MetadataVersion returns the name of the finalized metadata.version, its level if it belongs to a later Kafka version,
// or "" while it is unknown. Confluent Server uses a separate feature, whose levels are reported by number.
func MetadataVersion(m *image.MetadataImage) string {
	if level := m.Features().Level(image.ConfluentVersionFeature); level > 0 && m.Features().MetadataVersion() == 0 {
		return fmt.Sprintf("Confluent's %d", level)
	}
	return image.MetadataVersionText(m.Features().MetadataVersion())
}
