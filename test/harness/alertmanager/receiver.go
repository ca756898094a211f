package alertmanager

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/assert"
)

// Alert is one alert in the body of Alertmanager's webhook.
type Alert struct {
	// Status is "firing" or "resolved".
	Status string
	// Fingerprint identifies the alert's label set.
	Fingerprint string
	// GeneratorURL is the link that the alert's sender provided.
	GeneratorURL        string
	Labels, Annotations map[string]string
}

// Decode returns the alerts in the body of Alertmanager's webhook. It fails the test if the body is not JSON.
func Decode(t testing.TB, body []byte) []Alert {
	var notification struct{ Alerts []Alert }
	assert.NoError(t, json.Unmarshal(body, &notification), "%s", body)
	return notification.Alerts
}
