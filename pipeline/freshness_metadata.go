package pipeline

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/kraftside/kraftside/internal/platform/fault"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
)

// metadataObstacles returns the reasons why the image is not caught up with the metadata log.
func (v *View) metadataObstacles(now time.Time) (all Freshness) {
	m, at := &v.Metadata, v.Image.Provenance()
	add := func(what, do string) {
		o := Obstacle{Metadata: true, Effect: Unknown, What: what, Do: do}
		if v.MetadataKnown() {
			o.Effect, o.Since = Outdated, m.SilentSince
			if o.Since.IsZero() && at.AppendTime > 0 {
				o.Since = time.UnixMilli(at.AppendTime)
			}
		}
		all = append(all, o)
	}
	if errors.Is(v.Refused, fault.ErrInternal) {
		add(fmt.Sprintf("kraftside has stopped following the metadata log: %v", v.Refused), fault.Advice)
	} else if v.PollsInstead() { // the polls are current, so this affects only readiness
		all = append(all, Obstacle{
			Metadata: true, Do: refusalAdvice(v.Refused),
			What: fmt.Sprintf("the metadata is polled, which can miss brief changes, because a record of the metadata log was rejected: %v", v.Refused),
		})
	} else if v.Refused != nil {
		add(fmt.Sprintf("reading of the metadata log stopped at offset %d because a record was rejected: %v",
			at.Offset, v.Refused), refusalAdvice(v.Refused))
	}
	if !v.suspendedAt.IsZero() && v.MetadataKnown() {
		all = append(all, Obstacle{
			Metadata: true, Effect: Outdated, Since: v.suspendedAt,
			What: "the kraftside process was suspended and is catching up",
			Do:   "wait a few seconds; if this recurs, check for CPU throttling, swapping or a paused host",
		})
	}
	behind := v.metadataBehind(now)
	switch p := m.Problem; {
	case p != nil && (behind || now.Sub(p.Since) > gracePeriod):
		add(withoutAdvice(p, p.Advice), p.Advice)
	case behind && (v.Refused == nil || v.PollsInstead()):
		add(v.behindText(), "wait; if this persists, check whether the offset advances, and read kraftside's log")
	}
	return all
}

func refusalAdvice(err error) string {
	if errors.Is(err, record.ErrUnknownType) {
		return "upgrade kraftside, or set metadata.unknown to skip-unknown-types " +
			"to continue without records of this type"
	}
	return "upgrade kraftside if the record comes from a newer Kafka version; setting metadata.unknown to skip continues " +
		"without it, which may make results wrong"
}

// metadataBehind reports whether the image may lag the metadata log by more than gracePeriod.
func (v *View) metadataBehind(now time.Time) bool {
	m := &v.Metadata
	switch {
	case !v.MetadataKnown() || m.HighWatermark == kafka.UnknownOffset:
		return true
	case m.Delivered.Offset < m.HighWatermark:
		return now.Sub(time.UnixMilli(v.Image.Provenance().AppendTime)) > gracePeriod
	}
	return !m.SilentSince.IsZero() && now.Sub(m.SilentSince) > gracePeriod
}

func (v *View) behindText() string {
	switch m := &v.Metadata; {
	case m.Snapshot != nil:
		return fmt.Sprintf("downloading a metadata snapshot: %s of %s",
			humanize.Size(m.Snapshot.Position), humanize.Size(m.Snapshot.Size))
	case m.HighWatermark == kafka.UnknownOffset:
		return "the high watermark of the metadata log is not known yet"
	case !m.SilentSince.IsZero():
		return "the controller quorum has not confirmed that the metadata is current"
	default:
		return fmt.Sprintf("the metadata log has been read up to offset %d, %s behind",
			m.Delivered.Offset-1, humanize.Count(m.Lag(), "record"))
	}
}

// withoutAdvice returns the message of the given error with its trailing advice text removed.
func withoutAdvice(problem error, advice string) string {
	return strings.TrimSuffix(problem.Error(), "; "+advice)
}
