package merge

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/web/api"
)

const maxLogEvents = 50

// BrokerLogs returns the latest events of two logs, each once. Either log may be nil.
func BrokerLogs(l *api.BrokerLog, other *api.BrokerLog) *api.BrokerLog {
	if l == nil || other == nil {
		return cmp.Or(l, other)
	}
	all := append(append([]api.LogEvent{}, l.Events...), other.Events...)
	sorting.StableFunc(all, func(a, b api.LogEvent) int { return cmp.Or(cmp.Compare(b.At, a.At), cmp.Compare(a.Line, b.Line)) })
	all = slices.CompactFunc(all, func(a, b api.LogEvent) bool { return a.At == b.At && a.Line == b.Line })
	return &api.BrokerLog{Events: all[:min(len(all), maxLogEvents)]}
}
