// Package ownproblem decides whether kraftside's data is outdated because of its own credentials, settings or network. Alerts and
// queries share that decision.
package ownproblem

import (
	"slices"
	"time"

	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/pipeline"
)

// recoveryTime is how long after an outage of the cluster kraftside may still be reconnecting.
const recoveryTime = 2 * time.Minute

// HidesMetadata reports whether metadata that is not current is known to be kraftside's own problem. Silence or a timeout is no
// evidence of that, even while the brokers receive metadata, because an overloaded controller serves some requests and not others.
func HidesMetadata(v *pipeline.View, now time.Time) bool {
	p := v.Metadata.Problem
	if p == nil {
		return false
	}
	switch p.Kind {
	case metadatalog.NotAuthorized, metadatalog.WrongCluster, metadatalog.NotController:
		return true
	}
	isMisconfigured := isOwnCredential(p.Err) || !v.MetadataKnown() && isTLSMismatch(p.Err)
	return isMisconfigured || isObstructed(p.Err) && controllersRespond(v, p.Since, now) && !HadOutage(v, now)
}

// HidesGroups reports whether a credential, a permission or a setting keeps kraftside from reading every group.
func HidesGroups(v *pipeline.View) bool {
	isOtherwise := func(p pipeline.Partition) bool { return !isOwn(p.Problem) }
	partitions := v.FollowedPartitions()
	return isOwn(v.Assignment.Problem) || len(partitions) > 0 && !slices.ContainsFunc(partitions, isOtherwise)
}

// GroupsObstacle returns the reason to report if HidesGroups applies. f must have an obstacle that makes the groups outdated.
func GroupsObstacle(v *pipeline.View, f pipeline.Freshness) pipeline.Obstacle {
	f = slices.DeleteFunc(slices.Clone(f), func(o pipeline.Obstacle) bool { return o.Effect == pipeline.Current })
	if isOwn(v.Assignment.Problem) {
		return f[0]
	}
	return f[len(f)-1] // the first may be the closed connection that preceded the rejection
}

func isOwn(p *offsetslog.Problem) bool {
	return p != nil && (p.Kind == offsetslog.NotAuthorized || p.Kind == offsetslog.WrongCluster || isOwnCredential(p.Err))
}

// HadOutage reports whether a recent outage may account for the metadata not being current. While brokers keep failing, it shows only
// from time to time.
func HadOutage(v *pipeline.View, now time.Time) bool {
	return slices.ContainsFunc(v.Incidents.About(subject.OfCluster()), func(i *incident.Incident) bool {
		return i.Peak.Severity == "critical" && now.UnixMilli()-i.SeenAt < recoveryTime.Milliseconds()
	})
}

// checkInterval is the longest time between two checks of a broker while the metadata is not current.
const checkInterval = 15 * time.Second

// controllersRespond reports whether any observer has seen a broker receive metadata after the given time. For a sidecar, only the local
// broker counts, because that broker's outage stops the metadata log that the sidecar reads from its disk.
func controllersRespond(v *pipeline.View, since, now time.Time) bool {
	hasReached := func(n readings.Node) bool {
		c := n.Contact
		return c != nil && c.State == readings.Responds && c.Advances && c.At > since.Add(checkInterval).UnixMilli()
	}
	for id, observers := range v.Readings.Snapshot(now.UnixMilli()) {
		if (v.NodeID == kafka.NoNode || id == v.NodeID) && slices.ContainsFunc(observers, hasReached) {
			return true
		}
	}
	return false
}
