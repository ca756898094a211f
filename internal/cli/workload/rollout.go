package workload

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftside/kraftside/internal/text/humanize"
)

// revision is one version of the pod template.
type revision struct {
	*object
	number int64
	// at is when its rollout began, or 0. previous is nil for the first revision that remains.
	at       int64
	previous *revision
}

// annotation returns one of the annotations that the Deployment controller and Argo Rollouts both give their ReplicaSets.
func (o *object) annotation(name string) string {
	return cmp.Or(o.Metadata.Annotations["rollout.argoproj.io/"+name], o.Metadata.Annotations["deployment.kubernetes.io/"+name])
}

func (w *Workload) findRevisions() {
	for _, o := range w.children {
		number, _ := strconv.ParseInt(o.annotation("revision"), 10, 64)
		if o.Revision > 0 {
			number, o.Spec.Template = o.Revision, o.Data.Spec.Template
		}
		if number > 0 {
			w.revisions = append(w.revisions, &revision{object: o, number: number, at: int64(o.Metadata.CreationTimestamp)})
		}
	}
	slices.SortFunc(w.revisions, func(a, b *revision) int { return cmp.Compare(a.number, b.number) })
	for i := 1; i < len(w.revisions); i++ {
		r := w.revisions[i]
		r.previous = w.revisions[i-1]
		// A rollback gives an old object a new number.
		if r.annotation("revision-history") != "" || r.Metadata.CreationTimestamp < r.previous.Metadata.CreationTimestamp {
			r.at = 0
			if e := w.lastEvent(func(e *event) bool { s := scalingOf(e); return s.set == r.Metadata.Name && s.from == 0 }); e != nil {
				r.at = e.last()
			}
		}
	}
}

// revisionOf returns nil if the pod's revision is not known.
func (w *Workload) revisionOf(p *pod) *revision {
	hash := p.Metadata.Labels["controller-revision-hash"]
	for _, r := range w.revisions {
		if r.Metadata.UID == p.Metadata.owner().UID || hash != "" && strings.HasSuffix(r.Metadata.Name, hash) {
			return r
		}
	}
	return nil
}

// rolloutReplacing returns the rollout for which a controller has deleted a pod at some time, or nil.
func (w *Workload) rolloutReplacing(podName string, at int64) *revision {
	latest := at + skew
	if w.top.Spec.Strategy.Type == "Recreate" {
		latest += w.top.template().Spec.grace() + rolloutLag
	}
	for _, r := range slices.Backward(w.revisions) {
		switch successor := w.pod(podName); {
		case r.at > latest:
		case r.previous == nil || r.at == 0:
			return nil
		case w.top.children() == replicaSet && w.parentOf(podName) != r.object:
			return r
		case w.top.kind == statefulSet && successor != nil && w.revisionOf(successor) == r && int64(successor.Metadata.CreationTimestamp) >= at-skew:
			return r
		case w.top.kind == daemonSet && r.at >= at-rolloutLead:
			return r
		default:
			return nil
		}
	}
	return nil
}

// latestRollout returns the newest revision, with the one that a rollback would restore as its predecessor. It returns nil if there has
// been no rollout.
func (w *Workload) latestRollout() *revision {
	if len(w.revisions) < 2 {
		return nil
	}
	r := w.revisions[len(w.revisions)-1]
	return &revision{r.object, r.number, r.at, w.lastWorking(r)}
}

// lastWorking returns the revision before r whose pods have last held a member. If that is not known, it returns the previous one.
func (w *Workload) lastWorking(r *revision) *revision {
	for older := r.previous; older != nil; older = older.previous {
		for name := range w.memberPods {
			if w.parentOf(name) == older.object {
				return older
			}
		}
	}
	return r.previous
}

func (r *revision) changes() []string { return changes(&r.previous.Spec.Template, &r.Spec.Template) }

// describeRollout returns a noun phrase with a relative clause.
func (w *Workload) describeRollout(r *revision) string {
	text, changed := fmt.Sprintf("the rollout of revision %d at %s", r.number, w.at(r.at)), r.changes()
	switch isRestart := r.Spec.Template.Metadata.Annotations["kubectl.kubernetes.io/restartedAt"] != ""; {
	case len(changed) == 0 && isRestart:
		return text + ", which was only a restart"
	case len(changed) == 0:
		return text
	case len(changed) > 2:
		return text + ", which " + strings.Join(changed[:2], ", ") + " and made other changes"
	}
	return text + ", which " + humanize.And(changed)
}

// scaling is a change of a ReplicaSet's size. The zero value is none.
type scaling struct {
	set      string
	from, to int
}

// Kubernetes 1.32 swapped the two numbers. Argo Rollouts adds the revision.
var scaledSet = regexp.MustCompile(`Scaled (?:up|down) (?:replica set|ReplicaSet) (\S+) (?:\(revision \d+\) )?(?:from (\d+) to (\d+)|to (\d+)(?: from (\d+))?)`)

func scalingOf(e *event) (s scaling) {
	if e.Reason != "ScalingReplicaSet" {
		return s
	}
	if match := scaledSet.FindStringSubmatch(e.Message); match != nil {
		s.set = match[1]
		s.from, _ = strconv.Atoi(match[2] + match[5]) // older versions omit a 0
		s.to, _ = strconv.Atoi(match[3] + match[4])
	}
	return s
}

// describeScaleDown returns a predicate for the workload, for a change near the given time.
func (w *Workload) describeScaleDown(at int64) string {
	isNear := func(e *event) bool { return at-cleanStop <= e.last() && e.last() <= at+skew }
	text := "was scaled down"
	if e := w.lastEvent(func(e *event) bool { s := scalingOf(e); return s.to < s.from && isNear(e) }); e != nil {
		s := scalingOf(e)
		text = fmt.Sprintf("was scaled from %d to %s", s.from, humanize.Count(s.to, "replica"))
	}
	if w.lastEvent(func(e *event) bool { return e.Reason == "SuccessfulRescale" && isNear(e) }) != nil && w.scaler != nil {
		text += " by the autoscaler " + humanize.Name(w.scaler.Metadata.Name)
	}
	return text
}
