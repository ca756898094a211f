package group

import (
	"slices"
	"testing"
)

func TestCommitsStopped(t *testing.T) {
	stop := func(d *diagnosis, records ...string) {
		played := changeLog{onset: records}.play(t)
		d.Image, d.surroundings = played.Image, played.surroundings
		d.SetHistory(slices.Values(played.History()), 0)
		d.stall(0, 9, onsetAgo)
		d.stall(1, 9, onsetAgo)
		d.withoutLag()
	}
	testRule(t, "commitsStopped", cases{
		"after an ACL change":           {func(d *diagnosis) { stop(d, acl(1, denyRead, topicResource, "orders", "*")) }, []string{"warning commitsStopped"}},
		"after an unrelated ACL change": {func(d *diagnosis) { stop(d, acl(1, denyRead, topicResource, "thin", "*")) }, nil},
		"without a change":              {func(d *diagnosis) { stop(d) }, nil},
	})
}
