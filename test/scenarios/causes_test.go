//go:build unix

package scenarios

// trueCauses lists, for scenarios outside the fault matrix, the candidate causes that are true. An answer that leads with another
// cause is a false statement. These scenarios are older than the candidates, which were therefore labelled after a replay.
var trueCauses = map[string][]string{
	"blocked-loop":        {"sessionTimeout"},
	"flink-crashed":       {"checkpointsStopped"},
	"database-down":       {"application"},
	"deleted-records":     {"recordsDeleted"},
	"endless-batch":       {"slowProcessing"},
	"failing-recoverer":   {"badRecord"},
	"hot-partition":       {"hotPartition"},
	"killed-cooperative":  {"membersLost"},
	"long-batches":        {"slowProcessing"},
	"long-handler":        {"slowProcessing", "sessionTimeout"},
	"never-rejoins":       {"application"},
	"never-revokes":       {"application", "memberStopped"},
	"out-of-range":        {"retention"},
	"overtaken":           {"retention", "settingChanged"},
	"poison-pill":         {"application"},
	"bad-message":         {"application"},
	"rare-committer-hung": {"application", "slowProcessing"},
	"reset-backward":      {"offsetReset"},
	"share-drops":         {"deliveryFailures"},
	"share-hung":          {"application"},
	"hung-handler":        {"application"},
	"stuck-from-start":    {"application"},
	"stuck-then-killed":   {"application"},
	"two-writers":         {"secondCommitter"},
	"uneven-lag":          {"hotPartition"},
}
