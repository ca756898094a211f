package notify

import (
	"maps"
	"net/url"
	"strings"
	"time"
)

// postableAlert is an element of the request body of Alertmanager's POST /api/v2/alerts.
type postableAlert struct {
	Labels       map[string]string `json:"labels"`
	Annotations  map[string]string `json:"annotations"`
	StartsAt     time.Time         `json:"startsAt"`
	EndsAt       time.Time         `json:"endsAt"`
	GeneratorURL string            `json:"generatorURL"`
}

// alertmanagerBody converts messages to one alert per severity, because the severity is part of an alert's identity in
// Alertmanager. Resolving the lower severity on escalation would announce a recovery. Firing alerts end at expiry unless
// they are posted again.
func alertmanagerBody(batch []*message, expiry time.Time) []postableAlert {
	alerts := []postableAlert{} // Alertmanager accepts an empty list
	for _, m := range batch {
		alert := postableAlert{
			Annotations: asText(map[string]string{
				"summary": m.Summary, "description": m.Evidence, "remedy": m.fullRemedy(), "confidence": m.Confidence, "place": m.Place,
				"runbook_url": m.ManualURL, "current_kind": m.CurrentKind, "incident": m.Incident, "outcome": m.Outcome,
			}),
			StartsAt: m.Since.UTC(), EndsAt: expiry.UTC(), GeneratorURL: m.URL,
		}
		if m.Resolved {
			alert.EndsAt = m.At.UTC()
		}
		for _, severity := range m.Severities {
			labels := make(map[string]string)
			maps.Copy(labels, m.Labels)
			maps.Copy(labels, map[string]string{
				"alertname": string(m.Class), "cluster": m.Cluster, "kind": m.KindAt(severity), "severity": severity,
				"group": m.Group, "broker": m.Broker,
			})
			if m.Topic != "" { // a group may have a label with this name
				labels["topic"] = m.Topic
			}
			alert.Labels = asText(labels)
			alerts = append(alerts, alert)
		}
	}
	return alerts
}

// asText removes the empty values and escapes markup in the others. Alertmanager's templates copy labels and
// annotations into chat messages without escaping them.
func asText(values map[string]string) map[string]string {
	maps.DeleteFunc(values, func(_, value string) bool { return value == "" })
	for name, value := range values {
		values[name] = withoutMentions(strings.ReplaceAll(value, "<", `\u003C`))
	}
	return values
}

// alertsEndpoint returns the URL for posting alerts, given either that URL or Alertmanager's base URL.
func alertsEndpoint(base *url.URL) *url.URL {
	const path = "/api/v2/alerts"
	if strings.HasSuffix(base.Path, path) {
		return base
	}
	return base.JoinPath(path)
}
