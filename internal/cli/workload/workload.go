package workload

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/kraftside/kraftside/internal/facts/podfacts"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

// Timeout limits each list, and the reading of the logs. The search for the workload and its pods may take three times as long.
const Timeout = 10 * time.Second

// Workload is what Kubernetes knows about a group's consumers.
type Workload struct {
	*Subject
	cluster *Cluster
	top     *object
	via     link
	members []*member
	// pods is ordered by name. children holds the ReplicaSets, ControllerRevisions or Jobs, oldest first.
	pods      []*pod
	children  []*object
	revisions []*revision
	// events holds the events of all these objects, and of the pods that are gone.
	events []*event
	// hasEvents is set if the events could be read.
	hasEvents bool
	// scaler is the HorizontalPodAutoscaler, or nil. kedaErr says why it is not known whether there is a scaledObject.
	scaler, scaledObject *object
	kedaErr              error
	// knowsAddresses is set if Kafka sees the pods' own addresses. memberPods holds the names of the pods that have held a member, and ""
	// if a member's exit fits several of them.
	knowsAddresses bool
	memberPods     map[string]bool
	facts          *podfacts.Facts
	// gaps says what could not be read.
	gaps []string
	// UnreadLogs has an escaped clause for each log whose reading has failed.
	UnreadLogs []string
}

// Find returns the group's workload. The error says why there is none, and what to do.
func Find(ctx context.Context, c *Cluster, s *Subject, choice Choice) (*Workload, error) {
	ctx, cancel := context.WithTimeout(ctx, 3*Timeout)
	defer cancel()
	f := finder{Cluster: c, Subject: s, members: s.members(), unread: make(map[string]error)}
	top, via, err := f.find(ctx, choice)
	if err != nil {
		return nil, err
	}
	w := &Workload{Subject: s, cluster: c, top: top, via: via, members: f.members}
	if err := w.load(ctx); err != nil {
		return nil, fmt.Errorf("cannot read the pods of %s: %w", top, err)
	}
	if via != byFlag && via != byRule && via != byAddress { // another workload may fit as well
		w.note(f.describeGap(ctx))
	}
	if last := w.departed(0, w.Now); w.Onset != 0 && w.Until == 0 && len(last) > 0 && len(w.Group.Members) == 0 {
		w.Onset = min(w.Onset, last[0].leftAt) // the first message may have arrived much later
	}
	w.findRevisions()
	w.findPods()
	w.findExits()
	w.facts = w.extractFacts()
	return w, nil
}

// note adds a sentence about something that was not read, unless it is empty.
func (w *Workload) note(gap string) {
	if gap != "" && !slices.Contains(w.gaps, gap) {
		w.gaps = append(w.gaps, gap)
	}
}

// tellingEvents omits the events that the pods' status has too, which are the majority.
const tellingEvents = "reason!=Scheduled,reason!=FailedScheduling,reason!=Pulling,reason!=Pulled,reason!=Created,reason!=Started,reason!=BackOff"

// eventsTimeout keeps a namespace with very many events from costing the rest of the answer.
const eventsTimeout = 4 * time.Second

func (w *Workload) load(ctx context.Context) error {
	top, namespace := w.top, w.top.Metadata.Namespace
	labels, fields := top.Spec.Selector.String(), ""
	switch {
	case top.children() == job:
		labels = "job-name"
	case top.kind == podKind:
		fields = "metadata.name=" + top.Metadata.Name
	}
	var scalers []*object
	var childrenErr, eventsErr error
	err := concurrently(func() (err error) {
		w.pods, err = list[pod](ctx, w.cluster, podKind, namespace, labels, fields)
		return err
	}, func() error {
		if kind := top.children(); kind != "" {
			w.children, childrenErr = w.cluster.objects(ctx, kind, namespace, top.Spec.Selector.String(), "")
		}
		return nil
	}, func() error {
		w.findScaledObject(ctx)
		return nil
	}, func() error {
		ctx, cancel := context.WithTimeout(ctx, eventsTimeout)
		defer cancel()
		w.events, eventsErr = list[event](ctx, w.cluster, "Event", namespace, "", tellingEvents)
		return nil
	}, func() error {
		scalers, _ = w.cluster.objects(ctx, autoscaler, namespace, "", "") // nothing is claimed about its absence
		return nil
	})
	w.hasEvents = eventsErr == nil
	if eventsErr != nil {
		w.note(describeUnread("The events", eventsErr))
	}
	for _, s := range scalers {
		if target := s.Spec.ScaleTargetRef; target.Kind == top.kind && target.Name == top.Metadata.Name {
			w.scaler = s
		}
	}
	if w.mayBePaused() {
		w.note(describeUnread("KEDA's ScaledObjects", w.kedaErr) + " One of them may be paused.")
	}
	if top.isInferred {
		w.note("The " + humanize.Name(top.kind) + " itself was not read, so its replica count is not known.")
	}
	// Selectors can overlap.
	w.children = slices.DeleteFunc(w.children, func(o *object) bool { return o.Metadata.owner().UID != top.Metadata.UID })
	if childrenErr != nil {
		w.note(describeUnread("The "+top.children()+"s", childrenErr))
		w.inferChildren()
	}
	w.pods = slices.DeleteFunc(w.pods, func(p *pod) bool { return p.Metadata.UID != top.Metadata.UID && !w.owns(p.Metadata.owner().UID) })
	w.events = slices.DeleteFunc(w.events, func(e *event) bool { return !w.isAbout(&e.InvolvedObject) })
	slices.SortFunc(w.pods, func(a, b *pod) int { return strings.Compare(a.name(), b.name()) })
	slices.SortFunc(w.children, func(a, b *object) int { return cmp.Compare(a.Metadata.CreationTimestamp, b.Metadata.CreationTimestamp) })
	slices.SortStableFunc(w.events, func(a, b *event) int { return cmp.Compare(a.last(), b.last()) })
	return err
}

func (w *Workload) owns(uid string) bool {
	return uid == w.top.Metadata.UID || slices.ContainsFunc(w.children, func(o *object) bool { return o.Metadata.UID == uid })
}

func (w *Workload) isAbout(r *reference) bool {
	if r.Kind == podKind {
		return w.parentOf(r.Name) != nil || w.pod(r.Name) != nil
	}
	return w.owns(r.UID) || w.scaler != nil && r.UID == w.scaler.Metadata.UID
}

var (
	randomSuffix = regexp.MustCompile(`^` + generated + `{5}$`)
	onlyOrdinal  = regexp.MustCompile(`^\d+$`)
)

// maxPrefix is the length to which Kubernetes cuts the prefix of a generated name.
const maxPrefix = 58

// parentOf returns the object that gives its pods names like this one, or nil. It also works for a pod that is gone.
func (w *Workload) parentOf(podName string) *object {
	parents := []*object{w.top}
	if kind := w.top.children(); kind == replicaSet || kind == job {
		parents = w.children
	}
	for _, o := range parents {
		prefix, suffix := o.Metadata.Name+"-", onlyOrdinal
		if !o.hasStableNames() {
			prefix, suffix = prefix[:min(len(prefix), maxPrefix)], randomSuffix
		}
		if rest, found := strings.CutPrefix(podName, prefix); found && suffix.MatchString(rest) {
			return o
		}
	}
	return nil
}

// pod returns nil if no pod has that name now.
func (w *Workload) pod(name string) *pod {
	if number := w.numberOf(name); number > 0 {
		return w.pods[number-1]
	}
	return nil
}

// numberOf returns a pod's position, counted from 1, or 0 if no pod has that name now.
func (w *Workload) numberOf(name string) int {
	if i, found := slices.BinarySearchFunc(w.pods, name, func(p *pod, name string) int { return strings.Compare(p.name(), name) }); found {
		return i + 1
	}
	return 0
}

// isActive reports whether a pod counts as a replica. A deleted pod that does not go away still does, unless it has been replaced.
func (w *Workload) isActive(p *pod) bool {
	if p.Metadata.DeletionTimestamp == 0 || w.top.isScaledToZero() {
		return p.isLive()
	}
	isStuck := w.isOverdue(p) || w.nodeLostAt(p) != 0
	// A CronJob has no pods between its runs, and a controller that fails to create a pod is not waiting for the old one.
	mayBeAwaited := w.top.kind != cronJob && !w.top.cannotCreatePods() && !slices.ContainsFunc(w.pods, (*pod).isLive)
	return isStuck && (w.top.hasStableNames() || mayBeAwaited)
}

func (w *Workload) activePods() []*pod {
	return slices.DeleteFunc(slices.Clone(w.pods), func(p *pod) bool { return !w.isActive(p) })
}

// lastEvent returns the latest event that fits, or nil.
func (w *Workload) lastEvent(fits func(*event) bool) *event {
	for _, e := range slices.Backward(w.events) {
		if fits(e) {
			return e
		}
	}
	return nil
}

var wordSeparators = regexp.MustCompile(`[^a-z0-9.]+`)

// findPods names the pods that the members' addresses and IDs prove.
func (w *Workload) findPods() {
	byAddress := make(map[string][]*pod)
	for _, p := range w.pods {
		for _, a := range append(p.Status.PodIPs, struct{ IP string }{p.Status.PodIP}) {
			byAddress[a.IP] = append(byAddress[a.IP], p)
		}
	}
	for _, m := range w.members {
		if i := slices.IndexFunc(byAddress[m.address()], func(p *pod) bool { return p.hadAddress(m) }); i >= 0 {
			m.pod, w.knowsAddresses = byAddress[m.address()][i].name(), true
			continue
		}
		id := m.InstanceID
		if !w.top.hasStableNames() {
			id += " " + m.ClientID
		}
		// The name ends at a word's end, and the workload's name starts it.
		for from := strings.Index(id, w.top.Metadata.Name); from >= 0 && m.pod == ""; from = indexAfter(id, w.top.Metadata.Name, from) {
			for _, end := range wordSeparators.FindAllStringIndex(id[from:]+" ", -1) {
				if name := id[from:min(len(id), from+end[0])]; w.parentOf(name) != nil {
					m.pod = name
				}
			}
		}
	}
}

func indexAfter(text, part string, from int) int {
	if i := strings.Index(text[from+1:], part); i >= 0 {
		return from + 1 + i
	}
	return -1
}

func (w *Workload) at(ms int64) string { return w.Clock.Second(ms) }
