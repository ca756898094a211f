package convert

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/internal/answer/describe"
	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/internal/logs/brokerlog"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/web/api"
)

// BrokerLog returns the latest events about a group, its topics and its members' hosts, or nil if v has no broker log.
func BrokerLog(v *pipeline.View, group string) *api.BrokerLog {
	if v.BrokerLog == nil {
		return nil
	}
	return merge.BrokerLogs(new(api.BrokerLog), BrokerLogOf(SelectEvents(BrokerLogQuery(v, group), v.BrokerLog)))
}

// BrokerLogOf converts events, which are ordered oldest first, to their API form.
func BrokerLogOf(events []brokerlog.Event) *api.BrokerLog {
	l := &api.BrokerLog{Events: []api.LogEvent{}}
	for _, e := range slices.Backward(events) {
		l.Events = append(l.Events, api.LogEvent{
			Kind: string(e.Kind), At: api.Time(e.At), Since: api.TimeOf(e.Since), Topic: e.Topic, MemberID: e.Member, InstanceID: e.Instance,
			Generation: e.Epoch, Trigger: string(e.Trigger), Reason: e.Reason, Principal: e.Principal, Host: e.Host,
			Operation: e.Operation, Line: e.Line,
		})
	}
	return l
}

// WithBrokerLog returns a copy of v that also has the events, which are about the given group.
func WithBrokerLog(l *api.BrokerLog, v *pipeline.View, group string) *pipeline.View {
	with := *v
	with.BrokerLog = brokerlog.NewLog(v.BrokerLog)
	for _, e := range slices.Backward(l.Events) {
		one := brokerlog.Event{
			Kind: brokerlog.Kind(e.Kind), At: int64(e.At), Since: int64(*cmp.Or(e.Since, new(api.Time))), Topic: e.Topic,
			Member: e.MemberID, Instance: e.InstanceID, Epoch: e.Generation, Trigger: brokerlog.Kind(e.Trigger), Reason: e.Reason,
			Principal: e.Principal, Host: e.Host, Operation: e.Operation, Line: e.Line,
		}
		if describe.NamesGroup(&e) {
			one.Group = group
		}
		with.BrokerLog.Add(&one)
	}
	return &with
}

// loggedCauses lists the candidate causes that the broker's log can support.
var loggedCauses = []string{
	"accessRevoked", "credentialChanged", "coordinatorFault", "fetchErrors", "joinRefused", "groupRecordTooLarge", "sessionTimeout",
	"slowProcessing", "membersRestart",
}

// NeedsBrokerLog reports whether the broker's log could settle the cause of a rebalance or of a finding. d may be nil.
func NeedsBrokerLog(rebalances []api.Rebalance, d *api.Diagnosis) bool {
	for _, f := range cmp.Or(d, new(api.Diagnosis)).Findings {
		isLogged := func(cause string) bool { return slices.Contains(loggedCauses, cause) }
		if f.Differential != nil && slices.ContainsFunc(f.Differential.Suspects, isLogged) {
			return true
		}
	}
	return slices.ContainsFunc(rebalances, func(r api.Rebalance) bool {
		if len(r.Causes) == 0 || r.Causes[0].Confidence == string(rebalance.Certain) {
			return false
		}
		kind := rebalance.Kind(r.Causes[0].Kind)
		return kind == rebalance.MemberLeft || kind == rebalance.MemberTimedOut || kind == rebalance.ClassicRebalance
	})
}
