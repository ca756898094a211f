package sidecar

import (
	"cmp"
	"log/slog"

	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/store"
)

// transitions remembers which problems have been logged, so that each failure and each recovery is logged only once.
type transitions struct {
	metadata     string
	pollsInstead bool // see pipeline.View.PollsInstead
	groups       map[int32]string
	poll         string // why polling the groups fails
	loading      map[int32]bool
	store        string
}

// noteStore logs that persistence has stopped, and why. Recovery is logged where the store is rebuilt.
func (t *transitions) noteStore(log *slog.Logger, st store.Status) {
	if st.Reason != "" && st.Reason != t.store {
		log.Warn("the store is not persisting data", "reason", st.Reason)
	}
	t.store = st.Reason
}

// note logs the problems in v that have appeared, changed or cleared since the last call.
func (t *transitions) note(log *slog.Logger, v *pipeline.View) {
	if t.groups == nil {
		t.groups, t.loading = map[int32]string{}, map[int32]bool{}
	}
	problem := ""
	if v.PollsInstead() && !t.pollsInstead {
		log.Warn("polling the metadata, because its log has an unreadable record", "error", v.Refused)
	}
	switch t.pollsInstead = v.PollsInstead(); {
	case v.Refused != nil && !t.pollsInstead:
		problem = v.Refused.Error()
	case v.Metadata.Problem != nil:
		problem = v.Metadata.Problem.Error()
	}
	if problem != t.metadata {
		t.metadata = problem
		if at := v.Image.Provenance(); at.Polled() {
			report(log, "metadata", problem)
		} else {
			report(log, "metadata log", problem, "offset", at.Offset)
		}
	}
	if v.Assignment.Polled {
		t.polledGroups(log, v)
		return
	}
	for i := range v.Partitions {
		t.partition(log, &v.Partitions[i])
	}
}

// polledGroups logs only the first problem of a poll, because a failed request usually affects many partitions.
func (t *transitions) polledGroups(log *slog.Logger, v *pipeline.View) {
	first, problem := v.Assignment.Problem, ""
	for i := range v.Partitions {
		first = cmp.Or(first, v.Partitions[i].Problem)
	}
	if first != nil {
		problem = first.Error()
	}
	if problem != t.poll {
		t.poll = problem
		report(log, "groups", problem)
	}
}

func (t *transitions) partition(log *slog.Logger, p *pipeline.Partition) {
	problem := ""
	if p.Problem != nil {
		problem = p.Problem.Error()
	}
	if problem != t.groups[p.Partition] {
		t.groups[p.Partition] = problem
		report(log, "offsets topic", problem, "partition", p.Partition, "offset", p.Next)
	}
	if was := t.loading[p.Partition]; was && !p.Loading {
		log.Info("groups loaded", "partition", p.Partition, "offset", p.Next, "bytes", p.Bytes)
	}
	t.loading[p.Partition] = p.Loading
}

func report(log *slog.Logger, what, problem string, args ...any) {
	if problem == "" {
		log.Info("reading the "+what, args...)
		return
	}
	log.Warn("cannot read the "+what, append(args, "error", problem)...)
}
