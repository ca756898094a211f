package web

import (
	"slices"
	"time"

	"github.com/kraftside/kraftside/internal/answer/convert"
	"github.com/kraftside/kraftside/internal/diagnose/ownproblem"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// attributedNotCurrent returns the reasons why the data in v is not current, and marks those that are kraftside's own problem.
func attributedNotCurrent(v *pipeline.View, now time.Time) []api.NotCurrent {
	all := convert.NotCurrent(v, v.Freshness(now))
	if len(all) == 0 {
		return nil
	}
	isOwn := map[string]bool{api.LogMetadata: ownproblem.HidesMetadata(v, now), api.LogOffsets: ownproblem.HidesGroups(v)}
	for i := range all {
		all[i].OwnProblem = isOwn[all[i].Log]
	}
	return all
}

// subjectNotCurrent returns the reasons that concern a diagnosis. It needs only the metadata, but the cluster's must not hide that
// kraftside is locked out of the brokers.
func subjectNotCurrent(v *pipeline.View, id subject.ID, now time.Time) []api.NotCurrent {
	return slices.DeleteFunc(attributedNotCurrent(v, now), func(n api.NotCurrent) bool {
		return n.Log != api.LogMetadata && !(n.OwnProblem && id == subject.OfCluster())
	})
}
