package answer

import (
	"time"

	"github.com/kraftside/kraftside/internal/diagnose/group"
	"github.com/kraftside/kraftside/internal/facts/clientfacts"
	"github.com/kraftside/kraftside/internal/logs/applog"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/secrets"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

// oldLog is the age from which an answer says when the log ends.
const oldLog = 5 * time.Minute

// GroupsInLog returns the groups that logs from applog.NewSubjectAlone may be about. It returns only one if the most telling entry names it.
func GroupsInLog(logs *applog.Result) []string {
	return logs.Groups(group.ReadLogAlone(&logs.Facts).Event)
}

// NewLogOnly returns the explanation for logs from applog.NewSubjectAlone. id is the group's ID, and may be empty. server is the sidecar that is not running.
// Without withText, the explanation has no text from the files.
func NewLogOnly(id string, logs *applog.Result, server string, clock humanize.Clock, withText bool) *Explanation {
	logged := logs.FactsAlone(withText)
	reading := group.ReadLogAlone(logged)
	named := logs.Groups(reading.Event)
	if len(named) == 1 && withText {
		id = secrets.Mask(named[0])
	}
	log := logs.ReportAlone(reading.Event, clock, withText)
	// Only the brokers show whether a group is healthy, and whether an error holds it up.
	a := &api.Answer{
		State: "unknown", Next: reading.Next, LogNotes: log.Notes,
		NotChecked: "the lag, the other members, whether the group is stalled, and whether a fault began in the cluster",
	}
	var lead clientfacts.Event
	if reading.Event > 0 {
		lead = logged.Events[reading.Event-1]
	}
	whose := ""
	if id != "" && lead.IsAnonymous {
		a.LogNotes = append(a.LogNotes, "Nothing shows that this is about "+humanize.Name(id)+".")
	} else if id != "" && (reading.Event > 0 || log.HasLog) {
		whose = " of " + humanize.Name(id)
	}
	a.What = describeReading(&reading, lead.Kind.IsThreadState(), whose, log)
	if end := logs.End(); end != 0 && clock.Now.Sub(time.UnixMilli(end)) > oldLog {
		a.What += " The log ends at " + clock.Second(end) + "."
	}
	if lead.SparesProcess && reading.Lasts {
		a.Also = append(a.Also, "That error ended the consumer, whose process may still be running.")
	}
	if len(named) > 1 {
		a.LogNotes = append(a.LogNotes, "The log names "+humanize.Count(len(named), "group")+". Specify one to omit the others.")
	}
	if log.Lead != nil && reading.Event == 0 {
		a.Log, a.Quote = introducePattern(clock, log), patternLines(log.Lead)
	} else if len(log.Quotes) > 0 {
		a.Log, a.Quote = describeQuote(clock, &log.Quotes[0], log), log.Quotes[0].Lines
	}
	if len(log.Threads) > 0 {
		a.Stack = describeThread(&log.Threads[0], log.HasSeveralSources)
	}
	return &Explanation{
		Group: id, Answer: a, Rebalances: []api.Rebalance{}, Episodes: []api.Episode{}, Gaps: []api.Gap{},
		Missing: []api.Missing{notRunningAt(server)}, ClientLog: log, LogOnly: true,
	}
}

func notRunningAt(server string) api.Missing {
	return api.Missing{
		Broker: kafka.NoNode, NotListening: true,
		Error: "kraftside is not running at " + server + ", so the brokers were not queried; add --server, --target or --bootstrap-server",
	}
}

// describeReading returns the headline. whose is empty, or words such as " of billing".
func describeReading(r *group.LogReading, isOfThread bool, whose string, log *applog.Report) string {
	switch {
	case isOfThread:
		return "The thread dump" + whose + " shows " + r.Reported + "."
	case r.Lasts, r.Event > 0 && log.IsOpaque:
		return "The log" + whose + " reports " + r.Reported + "."
	case log.IsOpaque:
		return "Most of the log" + whose + " is in a format that was not recognized."
	case r.Event > 0:
		return "The log" + whose + " reports " + r.Reported + ", but not as its latest state."
	case log.Lead != nil:
		return "The log" + whose + " has new lines below the warning level that may report failures."
	case len(log.Quotes) > 0:
		return "The log" + whose + " has errors or warnings, but no recognized fault at its end."
	case log.HasLog:
		return "No error or warning was found in the log" + whose + ". A consumer can stall without logging one."
	case len(log.Threads) > 0:
		return "The thread dump" + whose + " shows no certain fault."
	}
	return "The files have nothing to analyze."
}
