package group

import (
	"cmp"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/logs/brokerlog"
	"github.com/stretchr/testify/assert"
	"testing"
)

func emptied(d *diagnosis) { d.haltAll(); d.empty(onsetAgo) }

// logging adds lines of the broker's log to a change. All members are on the host 10.0.0.1.
func logging(change func(*diagnosis), events ...brokerlog.Event) func(*diagnosis) {
	return func(d *diagnosis) {
		change(d)
		for _, m := range d.Members {
			m.ClientHost = "/10.0.0.1"
		}
		d.surroundings.brokerLog = brokerlog.NewLog(nil)
		for _, e := range events {
			e.Line = "a line about " + hostileName
			d.surroundings.brokerLog.Add(&e)
		}
	}
}

func denied(group, topic, host string, ago int64) brokerlog.Event {
	return brokerlog.Event{Kind: brokerlog.Denied, At: now - ago, Group: group, Topic: topic, Host: host, Principal: hostileName, Operation: "Read"}
}

var (
	deniedTopic, deniedGroup = denied("", "orders", "10.0.0.1", second), denied("g", "", "10.0.0.2", second)
	failedFetch              = brokerlog.Event{Kind: brokerlog.FetchFailed, At: now - second, Topic: "orders-0", Reason: hostileName}
	refusedJoin              = brokerlog.Event{Kind: brokerlog.JoinRefused, At: now - second, Group: "g", Reason: hostileName}
)

var loggedCases = map[string]causeCase{
	"a member's host is denied the topic": {change: logging(haltAll, deniedTopic), leads: "accessDenied"},
	"another host is denied the topic":    {change: logging(haltAll, denied("", "orders", "10.0.0.2", second)), suspect: "application"},
	"a denial precedes the stall":         {change: logging(haltAll, denied("", "orders", "10.0.0.1", hour)), suspect: "application"},
	"a denied topic is still consumed":    {change: logging(haltFirst, deniedTopic), suspect: "badRecord"},
	"a stranger is denied the group":      {change: logging(haltAll, deniedGroup), suspect: "application"},
	"an empty group is denied":            {change: logging(emptied, deniedGroup), leads: "accessDenied"},
	"an empty group refuses a join":       {change: logging(emptied, refusedJoin), leads: "joinRefused"},
	"the leader fails fetches":            {change: logging(haltFirst, failedFetch), leads: "fetchErrors", place: inCluster},
	"the offsets partition times out": {
		change: logging(haltAll, brokerlog.Event{Kind: brokerlog.WriteFailed, Since: now - onsetAgo, At: now, Topic: "__consumer_offsets-0"}),
		leads:  "coordinatorFault",
	},
	"the log has no lines": {change: logging(emptied), open: "joinRefused"},
}

func TestLinesChangeNoSeverity(t *testing.T) {
	severities := func(change func(*diagnosis)) map[engine.Kind]engine.Severity {
		d, all := changeLog{}.play(t), make(map[engine.Kind]engine.Severity)
		change(d)
		d.run()
		for _, f := range d.Findings {
			all[f.Kind] = f.Severity
		}
		return all
	}
	tooLarge := brokerlog.Event{Kind: brokerlog.RecordTooLarge, At: now, Group: "g"}
	for _, change := range []func(*diagnosis){
		func(*diagnosis) {}, haltAll, emptied,
		func(d *diagnosis) { d.baseline = runningFor(minute, 5*second); emptied(d) },
		func(d *diagnosis) { d.churn(60, 4) },
	} {
		assert.Equal(t, severities(logging(change)), severities(logging(change, deniedTopic, deniedGroup, refusedJoin, tooLarge)))
		for kind, severity := range severities(logging(change, failedFetch)) {
			assert.Equal(t, cmp.Or(severities(logging(change))[kind], engine.Info), severity, kind)
		}
	}
}
