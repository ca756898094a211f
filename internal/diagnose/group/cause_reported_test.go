package group

import (
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	facts "github.com/kraftside/kraftside/internal/facts/clientfacts"
	"github.com/kraftside/kraftside/internal/protocol/clients"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"testing"
)

// eventEdit changes an event that began with the problem, still repeats, and names no partition.
type eventEdit func(*diagnosis, *facts.Event)

// reporting adds an event of the application's log to a change.
func reporting(change func(*diagnosis), kind facts.Kind, edits ...eventEdit) func(*diagnosis) {
	return func(d *diagnosis) {
		change(d)
		if d.surroundings.client == nil {
			d.surroundings.client = &facts.Facts{Group: d.ID, HasLog: true}
		}
		e := facts.Event{Kind: kind, Count: 40, Since: now - onsetAgo, Last: now, Repeats: !kind.IsThreadState(), IsFinal: true, Offset: -1}
		for _, edit := range edits {
			edit(d, &e)
		}
		d.surroundings.client.Events = append(d.surroundings.client.Events, e)
	}
}

// past names the offset that is some messages past the committed offset of a partition.
func past(partition int, messages int64) eventEdit {
	return func(d *diagnosis, e *facts.Event) {
		p := &d.lag.Partitions[partition]
		e.Topic, e.Partition, e.Offset = p.Topic, p.Number, p.Committed+messages
	}
}

func withCode(err *kerr.Error) eventEdit {
	return func(_ *diagnosis, e *facts.Event) { e.Code = err.Code }
}

func unidentified(_ *diagnosis, e *facts.Event) { e.IsAnonymous = true }

func undated(_ *diagnosis, e *facts.Event) { e.Since, e.Last = 0, 0 }

func chronic(_ *diagnosis, e *facts.Event) { e.Since = now - 5*hour }

func single(_ *diagnosis, e *facts.Event) { e.Count, e.Last, e.Repeats = 1, e.Since, false }

func fatal(_ *diagnosis, e *facts.Event) { e.IsCrash = true }

func lasting(_ *diagnosis, e *facts.Event) { e.Repeats = true }

func deadlocked(_ *diagnosis, e *facts.Event) { e.Repeats, e.IsDeadlocked = true, true }

func ofThread(_ *diagnosis, e *facts.Event) { e.IsCrash, e.SparesProcess = true, true }

func ofStranger(_ *diagnosis, e *facts.Event) { e.Members = []string{"another"} }

func ofRegistry(_ *diagnosis, e *facts.Event) { e.Dependency = facts.SchemaRegistry }

func haltOneOfMember(d *diagnosis) { d.keepOneMember(); d.halt(0) }

func haltUnobserved(d *diagnosis) { d.haltAll(); d.PolledMetadata = true }

func withJavaSettings(d *diagnosis, _ *facts.Event) {
	c := d.surroundings.client
	c.Library, c.PollRecords, c.PollIntervalMs = clients.Java, 500, 300_000
}

var reportedCases = map[string]causeCase{
	"the offset cannot be decoded":         {change: reporting(haltFirst, facts.Undecodable, past(0, 0)), leads: "badRecord", place: inApplication},
	"the same without timestamps":          {change: reporting(haltFirst, facts.Undecodable, past(0, 0), undated), leads: "badRecord"},
	"no message may be decodable":          {change: reporting(haltAll, facts.Undecodable, past(0, 0)), leads: "application", open: "badRecord"},
	"the schema registry fails":            {change: reporting(haltFirst, facts.DependencyFailed, past(0, 0), ofRegistry), leads: "application"},
	"a later offset keeps failing":         {change: reporting(haltOneOfMember, facts.Failed, past(0, 7)), leads: "badRecord"},
	"a later offset has failed once":       {change: reporting(haltOneOfMember, facts.Failed, past(0, 7), single), suspect: "badRecord"},
	"a healthy partition's offset fails":   {change: reporting(haltFirst, facts.Undecodable, past(1, 0)), suspect: "badRecord"},
	"a failure may concern every message":  {change: reporting(haltAll, facts.Failed, past(0, 0)), leads: "application"},
	"a call fails in one partition":        {change: reporting(haltOneOfMember, facts.DependencyFailed, past(0, 0)), leads: "application"},
	"an error names nothing":               {change: reporting(haltAll, facts.DependencyFailed), suspect: "application"},
	"the client's error names the offset":  {change: reporting(haltAll, facts.ClientError, past(0, 0)), suspect: "application"},
	"the application seeks back":           {change: reporting(haltAll, facts.Seek, past(0, 0)), leads: "application"},
	"the application has sought once":      {change: reporting(haltAll, facts.Seek, past(0, 0), single), suspect: "application"},
	"commits are rejected":                 {change: reporting(haltAll, facts.CommitRejected, withCode(kerr.OffsetMetadataTooLarge)), leads: "commitsFail"},
	"another member's commits are":         {change: reporting(haltAll, facts.CommitRejected, ofStranger), suspect: "application"},
	"a join is refused":                    {change: reporting(emptied, facts.JoinRefused, withCode(kerr.InvalidSessionTimeout)), leads: "joinRefused"},
	"SASL fails":                           {change: reporting(emptied, facts.AuthenticationFailed), leads: "securityFailure"},
	"SASL fails in an anonymous log":       {change: reporting(emptied, facts.AuthenticationFailed, unidentified), suspect: "securityFailure"},
	"SASL fails in a log without times":    {change: reporting(emptied, facts.AuthenticationFailed, undated), suspect: "securityFailure"},
	"TLS fails, and so do the connections": {change: reporting(reporting(emptied, facts.Unreachable), facts.TLSFailed), leads: "securityFailure"},
	"the listener expects TLS":             {change: reporting(reporting(emptied, facts.Unreachable), facts.TLSRequired), leads: "securityFailure"},
	"the port speaks HTTP":                 {change: reporting(reporting(emptied, facts.Unreachable), facts.NotKafka), leads: "brokerUnreachable"},
	"a broker is unreachable":              {change: reporting(emptied, facts.Unreachable), leads: "brokerUnreachable"},
	"a broker has been for hours":          {change: reporting(emptied, facts.Unreachable, chronic), open: "brokerUnreachable"},
	"a broker was unreachable briefly":     {change: reporting(emptied, facts.Unreachable, single), open: "brokerUnreachable"},
	"a poll is late":                       {change: reporting(emptied, facts.PollTimeout, withJavaSettings), leads: "slowProcessing"},
	"the process has crashed":              {change: reporting(emptied, facts.Failed, fatal, single, undated), leads: "crashed"},
	"the thread is blocked":                {change: reporting(haltAll, facts.Blocked, lasting), leads: "application"},
	"the thread is deadlocked":             {change: reporting(haltAll, facts.Blocked, deadlocked), leads: "application"},
	"a deadlock makes a poll late":         {change: reporting(reporting(emptied, facts.PollTimeout, single), facts.Blocked, deadlocked), leads: "application"},
	"a deadlock may be elsewhere":          {change: reporting(haltAll, facts.Busy, deadlocked), suspect: "application"},
	"a framework stops the consumer":       {change: reporting(emptied, facts.Failed, ofThread, single), leads: "crashed"},
	"a request version is unsupported":     {change: reporting(reporting(emptied, facts.Unreachable), facts.UnsupportedVersion), leads: "unsupportedVersion"},
	"the group protocol is unsupported":    {change: reporting(emptied, facts.UnsupportedProtocol, fatal, single), leads: "unsupportedVersion"},
	"a working member is in a call":        {change: reporting(haltOneOfMember, facts.Blocked), suspect: "partitionPaused"},
	"the thread is polling":                {change: reporting(haltAll, facts.Polling), suspect: "partitionPaused"},
	"a response exhausts the heap":         {change: reporting(emptied, facts.ReceiveOutOfMemory, fatal, single, undated), leads: "crashed"},
	"the thread is gone":                   {change: reporting(emptied, facts.Gone), leads: "crashed"},
	"the offset cannot be decoded, and the coordinator was not observed": {
		change: reporting(haltUnobserved, facts.Undecodable, past(0, 0)), leads: "application", place: inApplication,
	},
	"a call fails, and the coordinator was not observed": {
		change: reporting(haltUnobserved, facts.Failed, past(0, 0)), leads: "application", place: rootcause.UnknownPlace,
	},
	"the client gives up in a restart": {
		changeLog: changeLog{onset: []string{registration(2, "kafka-2")}}, change: reporting(emptied, facts.ClientError, ofThread, single), leads: "brokerRestart",
	},
	"the handler fails in a restart": {
		changeLog: changeLog{onset: []string{registration(2, "kafka-2")}}, change: reporting(emptied, facts.Failed, ofThread, single), leads: "crashed",
	},
	"the client gives up without a restart": {change: reporting(emptied, facts.ClientError, ofThread, single), leads: "crashed"},
	"an ACL is deleted, and a call fails": {
		changeLog: changeLog{appMayRead, []string{deleteACL(2)}}, change: reporting(haltAll, facts.Failed, past(0, 0)), leads: "accessRevoked",
	},
}

func TestClientFactsChangeNoSeverity(t *testing.T) {
	severities := func(change func(*diagnosis)) map[engine.Kind]engine.Severity {
		d, all := changeLog{}.play(t), make(map[engine.Kind]engine.Severity)
		change(d)
		d.run()
		for _, f := range d.Findings {
			all[f.Kind] = f.Severity
		}
		return all
	}
	for _, change := range []func(*diagnosis){
		func(*diagnosis) {}, haltAll, emptied, func(d *diagnosis) { d.baseline = runningFor(minute, 5*second); emptied(d) },
	} {
		for _, kind := range []facts.Kind{facts.Failed, facts.AuthenticationFailed, facts.Unreachable, facts.Gone, hostileKind} {
			assert.Equal(t, severities(change), severities(reporting(change, kind, past(0, 0), fatal)), kind)
		}
	}
}

var hostileKind = facts.Kind(hostileName)

func TestCrashAfterLongSilenceMayBeOld(t *testing.T) {
	after := func(silence int64) func(*diagnosis) {
		return reporting(emptied, facts.Failed, fatal, single, undated, func(_ *diagnosis, e *facts.Event) { e.Last = now - silence })
	}
	causeCase{change: after(5 * hour), leads: "crashed"}.check(t)
	assert.Contains(t, causeCase{change: after(2 * day)}.check(t).Answer().Why, "If the logged error is recent")
}

func TestLoggedDenialIsLinkedToTheDeletedACL(t *testing.T) {
	c := causeCase{changeLog: changeLog{appMayRead, []string{deleteACL(2)}}, change: reporting(haltAll, facts.Denied), leads: "accessRevoked"}
	require.Equal(t, 1, c.check(t).ClientEvent)
	c.change = reporting(haltAll, facts.Denied, unidentified)
	require.Zero(t, c.check(t).ClientEvent)
}
