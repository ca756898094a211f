package workload

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/facts/podfacts"
	"github.com/kraftside/kraftside/internal/logs/applog"
	"github.com/kraftside/kraftside/internal/protocol/clients"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/web/api"
)

// Report is what the output shows of a workload. Its text is escaped, and its wording may change.
type Report struct {
	// NotUsed says why no workload was found. All other fields are then absent.
	NotUsed string `json:"notUsed,omitempty"`

	Context   string `json:"context,omitempty"`
	Namespace string `json:"namespace,omitempty"`
	Kind      string `json:"kind,omitempty"`
	Name      string `json:"name,omitempty"`
	// Link says how the workload was found: flag, groupRule, annotation, memberId, address or podTemplate.
	Link link `json:"link,omitempty"`
	// State describes the pods now, in sentences.
	State string `json:"state,omitempty"`
	// Cause is present if the workload explains the group's problem.
	Cause *Cause `json:"cause,omitempty"`
	// Pods lists up to 20 pods, failing ones first.
	Pods []Pod `json:"pods,omitempty"`
	// Events lists up to 20 of the latest rollouts, exits and probe failures, oldest first.
	Events []Event `json:"events,omitempty"`
	// Notes says what could not be read.
	Notes []string `json:"notes,omitempty"`

	w *Workload
	// isPlace is set if the leading finding names the workload as the place of the fault.
	isPlace bool
	// dropped is set if the latest rollout has left messages behind in a topic.
	dropped *droppedTopics
}

// Pod is one pod of a workload.
type Pod struct {
	Name string `json:"name"`
	// Status is as in kubectl get pods.
	Status string `json:"status"`
	// Ready counts the containers that are ready, as in 1/2.
	Ready    string `json:"ready"`
	Restarts int    `json:"restarts"`
	Revision int64  `json:"revision,omitempty"`
	// Members holds the IDs of the current members in the pod.
	Members []string `json:"members,omitempty"`
}

// Event is something that has happened to a workload.
type Event struct {
	At   api.Time `json:"at"`
	Text string   `json:"text"`
}

const maxRows = 20

// Report describes the workload. Explain and ExplainPast add its cause.
func (w *Workload) Report() *Report {
	m := &w.top.Metadata
	r := &Report{
		Context: w.cluster.Context, Namespace: m.Namespace, Kind: w.top.kind, Name: m.Name, Link: w.via, State: w.describeState(true),
		Events: w.timeline(), Notes: w.gaps, w: w,
	}
	var calm []Pod
	for _, p := range w.pods {
		if w.troubleOf(p) != nil {
			r.Pods = append(r.Pods, w.describePod(p))
		} else {
			calm = append(calm, w.describePod(p))
		}
	}
	r.Pods = append(r.Pods, calm...)[:min(len(w.pods), maxRows)]
	return r
}

// Title returns a name such as "deployment shop/billing".
func (r *Report) Title() string { return r.w.top.String() }

// Found says how the workload was found, as a phrase.
func (r *Report) Found() string { return "found " + r.howFound() }

func (r *Report) howFound() string {
	if r.Context == "" {
		return "by " + linkPhrases[r.Link]
	}
	return "in context " + humanize.Name(r.Context) + " by " + linkPhrases[r.Link]
}

func (w *Workload) describePod(p *pod) Pod {
	row := Pod{Name: p.name(), Status: cmp.Or(p.Status.Reason, p.Status.Phase)}
	ready := 0
	for _, s := range p.statuses() {
		row.Restarts += s.RestartCount
		if s.Ready && w.nodeLostAt(p) == 0 {
			ready++
		}
		switch {
		case p.Status.Reason != "":
		case s.State.Waiting != nil:
			row.Status = s.State.Waiting.Reason
		case s.State.Terminated != nil:
			row.Status = s.State.Terminated.Reason
		}
	}
	row.Ready = fmt.Sprintf("%d/%d", ready, len(p.Spec.lasting()))
	if t := w.troubleOf(p); t != nil && t.isInit && t.status.State.Waiting != nil {
		row.Status = "Init:" + t.status.State.Waiting.Reason
	}
	if p.Metadata.DeletionTimestamp != 0 {
		row.Status = "Terminating"
	}
	if r := w.revisionOf(p); r != nil {
		row.Revision = r.number
	}
	for _, m := range w.members {
		if m.isCurrent && m.pod == row.Name {
			row.Members = append(row.Members, m.ID)
		}
	}
	return row
}

// describeState says how many pods are running, and why the others are not. withExits includes a container that has exited once.
func (w *Workload) describeState(withExits bool) string {
	var troubles []*trouble
	active, running := w.activePods(), 0
	for _, p := range active {
		t := w.troubleOf(p)
		if t != nil && (withExits || t.last == nil || t.isLoop) {
			troubles = append(troubles, t)
		}
		if p.Status.Phase == "Running" && (t == nil || !t.isLoop && t.status != nil && t.status.State.Running != nil) {
			running++
		}
	}
	text := fmt.Sprintf("%d of %d pods %s running.", running, len(active), map[bool]string{true: "is", false: "are"}[running == 1])
	switch {
	case w.top.kind == cronJob:
		text = w.describeRuns(len(active))
	case len(active) == 0 && w.top.isScaledToZero():
		text = "It is scaled to 0 replicas."
	case len(active) == 0 && slices.ContainsFunc(w.pods, func(p *pod) bool { return !p.hasEnded() }):
		text = "All of its pods are terminating."
	case len(active) == 0 && len(w.pods) > 0:
		text = "All of its pods have ended."
	case len(active) == 0:
		text = "It has no pods."
	case len(active) == 1 && running == 1:
		text = "Its pod is running."
	case running == 0 && len(alike(troubles)) == len(active):
		text = ""
	case running == 0:
		text = "No pod is running."
	}
	if troubles = alike(troubles); len(troubles) > 0 {
		clause, details := w.describeTroubles(troubles)
		text = strings.TrimSpace(text + " " + clause + ". " + details)
	}
	text = shortanswer.Join(text, w.describeStranded(), w.describeUnready(), w.describePause())
	if hasMembers := len(w.members) > 0 && w.members[0].isCurrent; hasMembers && len(w.memberPods) == 0 {
		text += " No member could be matched to a pod."
	}
	return text
}

func (w *Workload) describeRuns(active int) string {
	text := "Its schedule is " + humanize.Name(w.top.Spec.Schedule) + "."
	if w.top.Spec.Suspend {
		text = "It is suspended."
	}
	if len(w.children) == 0 {
		return text
	}
	last := w.children[len(w.children)-1]
	switch failure := conditionOf(last.Status.Conditions, "Failed"); {
	case failure.Status == "True":
		return text + " Its last run failed at " + w.at(int64(failure.LastTransitionTime)) + " (" + humanize.Name(failure.Reason) + ")."
	case last.Status.CompletionTime > 0:
		return text + " Its last run completed at " + w.at(int64(last.Status.CompletionTime)) + "."
	case active > 0:
		return text + " A run began at " + w.at(int64(last.Metadata.CreationTimestamp)) + "."
	}
	return text
}

func (w *Workload) timeline() (all []Event) {
	until := cmp.Or(w.Until, w.Now) + rolloutLead
	from := cmp.Or(w.Onset, until-rolloutLead) - podfacts.EventLifetime
	add := func(at int64, text string) {
		if from <= at && at <= until {
			all = append(all, Event{api.Time(at), text})
		}
	}
	for _, r := range w.revisions {
		if r.previous != nil {
			add(r.at, strings.TrimSuffix(fmt.Sprintf("The rollout of revision %d began. It %s", r.number, humanize.And(r.changes())), ". It "))
		}
	}
	for _, e := range w.exits() {
		add(e.at, "Pod "+humanize.Name(e.pod)+" "+e.predicate)
	}
	for _, e := range w.events {
		switch s := scalingOf(e); {
		case e.Reason == "Unhealthy" && e.probe() != "":
			add(e.first(), "Pod "+humanize.Name(e.InvolvedObject.Name)+" first failed its "+e.probe()+" probe") // the message has the application's output
		case e.Reason == "TaintManagerEviction" && strings.HasPrefix(e.Message, "Marking for deletion"):
			add(e.last(), "Pod "+humanize.Name(e.InvolvedObject.Name)+" was marked for deletion because of its node's taint")
		case e.Reason == "SuccessfulRescale":
			add(e.last(), "The autoscaler reported: "+applog.Quoted(e.Message))
		case s.set != "":
			add(e.last(), fmt.Sprintf("ReplicaSet %s was scaled from %d to %d", humanize.Name(s.set), s.from, s.to))
		}
	}
	slices.SortStableFunc(all, func(a, b Event) int { return cmp.Compare(a.At, b.At) })
	return all[max(0, len(all)-maxRows):]
}

// Names returns a replacer for the members' addresses in sentences. It leaves an address that several pods have had.
func (r *Report) Names() *strings.Replacer {
	var pairs []string
	if r.w == nil {
		return strings.NewReplacer()
	}
	podOf := make(map[string]string)
	for _, m := range r.w.members {
		name := m.pod
		if m.exit != nil {
			name = cmp.Or(name, m.exit.pod)
		}
		if known, isKnown := podOf[m.Host]; !isKnown || known != name {
			podOf[m.Host] = map[bool]string{false: name}[isKnown]
		}
	}
	for _, m := range r.w.members {
		name, host := humanize.Name(podOf[m.Host]), humanize.Host(m.Host)
		if podOf[m.Host] == "" {
			continue
		}
		if m.InstanceID == "" && clients.IsDefaultClientID(m.ClientID) || strings.Contains(cmp.Or(m.InstanceID, m.ClientID), podOf[m.Host]) {
			pairs = append(pairs, wording.MemberInBrief(m.GroupMember), name)
		}
		pairs = append(pairs, "("+host+")", "("+name+")", "("+host+", ", "("+name+", ", "host "+host+")", "pod "+name+")")
	}
	return strings.NewReplacer(pairs...)
}

// Exits returns a clause for each member that left in a rebalance, if Kubernetes shows why.
func (r *Report) Exits(rebalance *api.Rebalance) (all []string) {
	if r == nil || r.w == nil {
		return nil
	}
	for _, m := range r.w.departed(int64(rebalance.StartedAt), int64(rebalance.StartedAt)) {
		if e := m.exit; e != nil {
			all = append(all, humanize.Escape(cmp.Or(e.pod, "a pod"))+" "+e.predicate+" at "+r.w.at(e.at))
		}
	}
	return humanize.Limit(slices.Compact(all), maxRows)
}
