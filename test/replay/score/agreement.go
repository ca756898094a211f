package score

import (
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kraftside/kraftside/internal/answer/describe"
	"github.com/kraftside/kraftside/internal/facts/evidence"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

// This file checks that the answers at one instant agree. No subject's answer reassures the reader while another answer or a firing
// alert reports a problem with that subject, and an informational finding makes no subject unknown. The check needs no truth, so it
// holds for every recording. It takes the subjects of a problem from what the reader sees, and not from Diagnosis.Related.

// recheckInterval is how often a subject is queried again while the same problem is reported about it.
const recheckInterval = time.Minute

// accusation is a problem that is reported about a subject. by names the answer or the alert, and the kind of the problem.
type accusation struct {
	subject Subject
	by      string
}

// agreement holds the state of the check during one replay.
type agreement struct {
	brokers []int32
	// healthyUntil is as in replay. No default answer may quote a log before then.
	healthyUntil time.Time
	// firing returns the alerts that have not been resolved.
	firing    func() []notification
	checkedAt map[accusation]time.Time
	failed    map[accusation]bool
}

// checksAgreement is set for the modes in which every recording is replayed, and for peers, which must query each other.
func (m *mode) checksAgreement() bool { return m.name == FullMode || m.readsClientLogs || m.hasPeers }

func (a *agreement) check(t *testing.T, client *http.Client) {
	began := time.Now()
	fail := func(one accusation, state string) {
		// A request that waited for a peer has let the time pass, and with it perhaps the problem.
		if !a.failed[one] && time.Now().Equal(began) {
			a.failed[one] = true
			t.Errorf("at %s, the answer about %v is %s, despite %s", began.UTC().Format(time.TimeOnly), one.subject, state, one.by)
		}
	}
	cluster := subjectDiagnosis(t, client, WholeCluster)
	for _, f := range cluster.Diagnosis.Findings {
		if row := evidence.Leader(f.EvidenceRows); began.Before(a.healthyUntil) && row != nil && row.Kind == evidence.Log {
			t.Errorf("at %s, %s quotes a line of a healthy cluster: %v", began.UTC().Format(time.TimeOnly), f.Kind, row.UntrustedText)
		}
	}
	for _, one := range a.accusations(t, client, cluster) {
		if began.Sub(a.checkedAt[one]) < recheckInterval {
			continue
		}
		a.checkedAt[one] = began
		if state := stateOf(t, client, one.subject); state == "ok" || state == api.NoProblemSeen {
			fail(one, state)
		}
	}
	if d := &cluster.Diagnosis; len(d.Findings) > 0 && d.Problem() == nil && len(d.UncheckedConditions) == 0 {
		for _, id := range a.brokers {
			if state := stateOf(t, client, Broker(id)); state == "unknown" {
				fail(accusation{Broker(id), "the cluster's only finding being " + d.Findings[0].Kind}, state)
			}
		}
	}
}

// accusations returns the problems in the answers about the cluster, which status repeats, the brokers and the groups, and in the alerts.
func (a *agreement) accusations(t *testing.T, client *http.Client, cluster *api.SubjectDiagnosis) (all []accusation) {
	add := func(owner Subject, found []api.Finding) {
		for i := range found {
			for _, s := range subjectsOf(&found[i]) {
				if s != owner {
					all = append(all, accusation{s, fmt.Sprint(found[i].Kind, " in the answer about ", owner)})
				}
			}
		}
	}
	add(WholeCluster, cluster.Diagnosis.Findings)
	if cluster.Diagnosis.Problem() != nil { // it omits the findings that it explains
		for _, id := range a.brokers {
			add(Broker(id), subjectDiagnosis(t, client, Broker(id)).Diagnosis.Findings)
		}
	}
	var list struct {
		Groups []struct {
			Group     string
			Diagnosis api.Diagnosis
		}
	}
	get(t, client, "/v1/groups?limit=1000&severity=critical,warning", &list)
	for _, g := range list.Groups {
		add(groupSubject(g.Group), g.Diagnosis.Findings)
	}
	for _, n := range a.firing() {
		all = append(all, accusation{n.subject(), "the firing alert " + n.Kind})
	}
	return all
}

var (
	// namedPartition captures the topic of a partition, which a summary gives as an example of those that it counts.
	namedPartition = regexp.MustCompile(`(?:including |^)([\w.-]+)-\d+\b`)
	// leadingNodes captures the IDs of the brokers or controllers that are the grammatical subject of a summary.
	leadingNodes = regexp.MustCompile(`^(?:Broker|Controller)s? (\d+(?:(?:, | and )\d+)*)`)
	number       = regexp.MustCompile(`\d+`)
)

// subjectsOf returns the subjects that a finding reports a problem with. Some may not exist.
func subjectsOf(f *api.Finding) (all []Subject) {
	if f.Severity == "info" {
		return nil
	}
	for topic := range f.Partitions {
		all = append(all, Topic(topic))
	}
	if f.Place == Cluster {
		all = append(all, WholeCluster)
	}
	if by := f.ExplainedBy; by != nil {
		all = append(all, Subject{by.Subject.Kind, by.Subject.Name})
	}
	if f.AffectedGroups != nil {
		for _, id := range f.AffectedGroups.Groups {
			all = append(all, groupSubject(id))
		}
	}
	if f.Subject == nil {
		return all
	}
	all = append(all, Subject{f.Subject.Kind, f.Subject.Name})
	for _, match := range namedPartition.FindAllStringSubmatch(f.Summary, -1) {
		all = append(all, Topic(match[1]))
	}
	for _, id := range number.FindAllString(leadingNodes.FindString(f.Summary), -1) {
		all = append(all, Subject{brokerKind, id})
	}
	slices.SortFunc(all, func(a, b Subject) int { return strings.Compare(a.String(), b.String()) })
	return slices.Compact(all)
}

// subjectDiagnosis returns an empty diagnosis if kraftside does not know the subject.
func subjectDiagnosis(t *testing.T, client *http.Client, s Subject) *api.SubjectDiagnosis {
	d := new(api.SubjectDiagnosis)
	get(t, client, s.diagnosisPath(), d)
	return d
}

// stateOf returns the state with which explain answers, or "" if kraftside does not know the subject.
func stateOf(t *testing.T, client *http.Client, s Subject) string {
	if s.Kind != groupKind {
		return subjectDiagnosis(t, client, s).Answer.State
	}
	var g *api.Group
	if get(t, client, "/v1/groups/"+url.PathEscape(s.Name), &g); g == nil {
		return ""
	}
	return describe.Answer(humanize.Clock{Now: time.Now()}, &describe.AnswerFacts{Group: s.Name, Now: g}).State
}
