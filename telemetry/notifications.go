package telemetry

import (
	"context"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"
)

// OnNotifications counts notification messages by output and result.
func (m *Meter) OnNotifications(output, result string, messages int) {
	m.notifications.Add(context.Background(), int64(messages),
		metric.WithAttributes(attribute.String("output", output), attribute.String("result", result)))
}
