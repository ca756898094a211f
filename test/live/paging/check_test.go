//go:build e2e && linux

package paging

import (
	"testing"
	"time"
)

// check asserts that kraftside sent one alert per fault, in time, and nothing else. Prometheus is only measured.
func (b *bench) check(t *testing.T) {
	for _, e := range b.events {
		alerts := b.alertsOf(b.kraftside, e)
		want := 0
		if e.isFault() {
			want = 1
		}
		if len(alerts) != want {
			t.Errorf("%s: kraftside sent %d alerts, want %d: %v", e.name, len(alerts), want, alerts)
		}
		if len(alerts) == 0 || e.target == 0 {
			continue
		}
		if took := alerts[0].receivedAt.Sub(e.evidentAt); took > e.target {
			t.Errorf("%s: kraftside notified %v after the evidence, want at most %v: %v", e.name, took.Round(time.Second/10), e.target, alerts[0])
		}
	}
	for _, a := range b.alertsOf(b.kraftside, nil) {
		t.Errorf("no event accounts for kraftside's alert %v", a)
	}
}
