package alerts

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/alerting/notify"
	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/web/api"
)

func TestNamedGroupDoesNotPage(t *testing.T) {
	for name, change := range map[string]func(*pair){
		"the shared cause is reverted": func(p *pair) { p.metadata(`RemoveAccessControlEntryRecord {"id":"$1"}`) },
		"the first group is stopped":   func(p *pair) { p.reader.Leave() },
		"the coordinator moves as the first group is stopped": func(p *pair) {
			p.reader.Leave()
			p.elect(2)
		},
	} {
		t.Run(name, func(t *testing.T) {
			simulatePair(t, func(p *pair) {
				named := p.Reader("named", "orders", 100)
				p.run(6 * time.Minute)
				p.metadata(`AccessControlEntryRecord {"id":"$1","resourceType":2,"resourceName":"orders","patternType":3,` +
					`"principal":"User:*","host":"*","operation":3,"permissionType":2}`)
				p.reader.Rate, named.Rate = 0, 0
				p.run(4 * time.Minute)
				require.Contains(p.t, p.lastText, "The same cause affects named.")
				change(p)
				p.run(6 * time.Minute)
				require.Equal(p.t, []string{"firing stuck as stuck"}, p.received)
				require.Equal(p.t, &api.Notification{State: api.NotificationMerged, Summary: "it is part of the alert for g"},
					p.sidecars[p.owner].notices.Of("named", "stuck"))
			})
		})
	}
}

func TestWhichNamingAlertStandsForAGroup(t *testing.T) {
	now := time.Unix(1_700_000_000, 0)
	ago := func(minutes time.Duration) time.Time { return now.Add(-minutes * time.Minute) }
	ofGroup := notify.Alert{Class: notify.Finding, Group: "lead", Severity: "critical", Since: ago(20), NamedAt: ago(10)}
	ofBroker := notify.Alert{Class: notify.Cluster, Subject: subject.OfBroker(1), Severity: "critical", Since: ago(20), NamedAt: now}
	for name, c := range map[string]struct {
		by     notify.Alert
		change func(by, a *notify.Alert)
		want   bool
	}{
		"the problem that was named":  {ofGroup, func(_, _ *notify.Alert) {}, true},
		"a later problem":             {ofGroup, func(_, a *notify.Alert) { a.Since = ago(5) }, false},
		"an older problem":            {ofGroup, func(_, a *notify.Alert) { a.Since = ago(60) }, false},
		"another team":                {ofGroup, func(_, a *notify.Alert) { a.Labels = map[string]string{"team": "search"} }, false},
		"named by a warning":          {ofGroup, func(by, _ *notify.Alert) { by.Severity = "warning" }, false},
		"lost messages":               {ofGroup, func(_, a *notify.Alert) { a.Kind = "messagesLost" }, false},
		"blocked by a broker":         {ofBroker, func(_, _ *notify.Alert) {}, true},
		"no longer blocked":           {ofBroker, func(by, _ *notify.Alert) { by.NamedAt = ago(2) }, false},
		"a problem before the outage": {ofBroker, func(_, a *notify.Alert) { a.Since = ago(25) }, false},
	} {
		a := notify.Alert{Class: notify.Finding, Group: "g", Kind: "stuck", Severity: "critical", Since: ago(15)}
		c.change(&c.by, &a)
		found := (&Observation{Rules: &Rules{Config: &config.Default().Notify}, now: now}).findNaming([]*notify.Alert{&c.by}, &a)
		require.Equal(t, c.want, found != nil, name)
	}
}
