package convert

import (
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/replay/history"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

// polledChange returns the time range of a metadata change, or nil if the change was read from the log.
func polledChange(e *history.Entry) *api.Polled {
	if from, until, ok := e.Polled(); ok {
		return &api.Polled{From: api.Time(from), Until: api.Time(until)}
	}
	return nil
}

// polledImage returns the time between the last two polls that m is built from, or nil if m is from the log.
func polledImage(m *image.MetadataImage) *api.Polled {
	if at := m.Provenance(); at.Polled() {
		return &api.Polled{From: api.Time(at.AppendTime), Until: api.Time(kafka.PollTime(at.Offset))}
	}
	return nil
}
