package score

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"testing"
	"time"

	"github.com/kraftside/kraftside/test/harness/simcluster"
)

// This file samples the findings about brokers, topics and the cluster, and checks them against the recording.

const (
	// subjectInterval is how often these findings are read. It must not exceed skew.
	subjectInterval = 3 * sampleInterval
	// topicTurn is how long the same topics are sampled. Sampling all topics would take as long as sampling all groups.
	topicTurn = 4 * subjectInterval
	// staleness is how long a sidecar may report a state that has ended: the longest metadata poll interval, and a margin.
	staleness = 15 * time.Second
)

// diagnosisPath returns the request for a subject's diagnosis.
func (s Subject) diagnosisPath() string {
	if s == WholeCluster {
		return "/v1/diagnosis"
	}
	return "/v1/diagnosis?" + url.Values{s.Kind: {s.Name}}.Encode()
}

// about returns the findings about one subject.
func (d diagnosis) about(s Subject) diagnosis {
	d.Findings = slices.DeleteFunc(slices.Clone(d.Findings), func(f finding) bool { return f.Subject != s })
	return d
}

// diagnoseSubject returns a subject's diagnosis, or nil if kraftside does not know. The cluster's includes findings about its brokers.
func diagnoseSubject(t *testing.T, client *http.Client, s Subject) *diagnosis {
	var response struct{ Diagnosis *diagnosis }
	get(t, client, s.diagnosisPath(), &response)
	return response.Diagnosis
}

// sampleSubjects reads the findings about the cluster, about every broker, and about up to two topics.
func (m *replay) sampleSubjects(t *testing.T, client *http.Client) {
	add := func(s Subject, d diagnosis) { m.subjects[s] = append(m.subjects[s], sample{time.Now(), d}) }
	if d := diagnoseSubject(t, client, WholeCluster); d != nil {
		add(WholeCluster, d.about(WholeCluster))
		for _, id := range m.recording.Brokers() {
			add(Broker(id), d.about(Broker(id)))
		}
	}
	for _, topic := range topicsToSample(m.recording, time.Now().Truncate(topicTurn)) {
		if d := diagnoseSubject(t, client, Topic(topic)); d != nil {
			add(Topic(topic), d.about(Topic(topic))) // it may also repeat a finding about the cluster, which was sampled above
		}
	}
}

// topicsToSample takes turns among all topics, and among those that are troubled during the turn. Every mode gets the same topics.
func topicsToSample(r *simcluster.Recording, turn time.Time) (topics []string) {
	var troubled []string
	for _, p := range r.HealthAt(turn.Add(topicTurn / 2)).Troubled {
		troubled = append(troubled, p.Topic)
	}
	slices.Sort(troubled)
	for _, among := range [][]string{r.Topics(), slices.Compact(troubled)} {
		if len(among) > 0 {
			topics = append(topics, among[int(turn.Unix()/int64(topicTurn.Seconds()))%len(among)])
		}
	}
	return slices.Compact(topics)
}

// state is the recorded health of one subject.
type state struct {
	simcluster.Health
	subject   Subject
	recording *simcluster.Recording
	at        time.Time
}

// hasPartition reports whether a troubled partition concerns the subject and matches. One concerns a broker if it misses
// that broker's replica.
func (s *state) hasPartition(matches func(simcluster.TroubledPartition) bool) bool {
	return s.IsSilent || slices.ContainsFunc(s.Troubled, func(p simcluster.TroubledPartition) bool {
		return matches(p) && (s.subject == WholeCluster || s.subject == Topic(p.Topic) || s.isAmong(p.Missing))
	})
}

func (s *state) isAmong(brokers []int32) bool {
	return slices.ContainsFunc(brokers, func(id int32) bool { return s.subject == Broker(id) })
}

// registration returns the zero value unless the subject is a broker.
func (s *state) registration() simcluster.Registration {
	for id, r := range s.Registrations {
		if s.subject == Broker(id) {
			return r
		}
	}
	return simcluster.Registration{}
}

func (s *state) lacksReplica() bool {
	return s.hasPartition(func(simcluster.TroubledPartition) bool { return true })
}

func (s *state) hasUnavailablePartition() bool {
	return s.hasPartition(func(p simcluster.TroubledPartition) bool { return p.IsOffline || p.IsUnderMinISR })
}

// recordedTerms holds what a recording must show for a term to be true of a subject. Any other term is true only during a
// fault whose truth has it.
var recordedTerms = map[string]func(*state) bool{
	"brokerDown":           func(s *state) bool { return s.isAmong(s.Down) },
	"brokersDown":          func(s *state) bool { return len(s.Down) > 1 },
	"cause/brokerShutdown": func(s *state) bool { return s.registration().WasShutDown },
	"cause/brokerStarting": func(s *state) bool { return s.registration().IsStarting },
	"cause/brokerFailed":   func(s *state) bool { return s.isAmong(s.Down) && !s.registration().WasShutDown },
	"offlinePartitions": func(s *state) bool {
		return s.hasPartition(func(p simcluster.TroubledPartition) bool { return p.IsOffline })
	},
	"underMinIsrPartitions": func(s *state) bool {
		return s.hasPartition(func(p simcluster.TroubledPartition) bool { return p.IsUnderMinISR })
	},
	"underReplicated": (*state).lacksReplica, "topicReplicasMissing": (*state).lacksReplica,
	"topicSilent": func(s *state) bool {
		// The last reading can be as old as the interval between two.
		const silence, interval = 2 * time.Minute, 15 * time.Second
		hasBeenWritten := s.recording.WasWritten(s.subject.Name, s.recording.Start(), s.at)
		return hasBeenWritten && !s.recording.WasWritten(s.subject.Name, s.at.Add(-silence), s.at.Add(-interval))
	},
	"logDirectoryOffline": func(s *state) bool {
		return s.hasPartition(func(p simcluster.TroubledPartition) bool { return p.HasFailedDisk })
	},
}

// subjectJudge compares the findings about one subject with the recording.
type subjectJudge struct {
	subject   Subject
	recording *simcluster.Recording
	faults    []subjectFault
}

// shows reports whether the recording shows a state of the subject around the given time.
func (j *subjectJudge) shows(at time.Time, matches func(*state) bool) bool {
	holdsAt := func(at time.Time) bool { return matches(&state{j.recording.HealthAt(at), j.subject, j.recording, at}) }
	if holdsAt(at) {
		return true
	}
	// The recorder may see a change later than a sidecar that reads the metadata log.
	for other := at.Add(ageError); at.Sub(other) <= staleness; other = other.Add(-time.Second) {
		if holdsAt(other) {
			return true
		}
	}
	return slices.ContainsFunc(j.recording.RegistrationChanges(at.Add(-staleness), at), holdsAt)
}

// inTruth reports whether the subject has a fault at the given time whose truth matches.
func (j *subjectJudge) inTruth(at time.Time, matches func(*Truth) bool) bool {
	return slices.ContainsFunc(j.faults, func(f subjectFault) bool { return f.covers(j.subject) && f.contains(at) && matches(f.Truth) })
}

// has reports whether a term is true of the subject at the given time.
func (j *subjectJudge) has(term string, at time.Time) bool {
	if condition, isRecorded := recordedTerms[term]; isRecorded {
		return j.shows(at, condition)
	}
	condition, isRead := readTerms[term]
	if isRead && j.shows(at, condition) {
		return true
	}
	// Between two failures, a reading does not show the cause of a fault that recurs.
	isRead = isRead && j.recording.HasReadings()
	return j.inTruth(at, func(t *Truth) bool { return t.isTrue(term) && (!isRead || t.Recurs) })
}

// isOutage reports whether the subject is blocking partitions at the given time, or has another fault that deserves a page.
func (j *subjectJudge) isOutage(at time.Time) bool {
	return j.shows(at, (*state).hasUnavailablePartition) || j.inTruth(at, func(t *Truth) bool { return t.Pages && !t.isRecorded() || t.MayPage })
}

// isRecorded reports whether a recording shows a cause of the fault.
func (t *Truth) isRecorded() bool {
	return slices.ContainsFunc(t.Causes, func(term string) bool { return recordedTerms[term] != nil })
}

// falsehoods returns what a finding asserts that was not true at the given time.
func (j *subjectJudge) falsehoods(f *finding, at time.Time) (found []string) {
	if !j.has(f.Kind, at) {
		found = append(found, "finding "+f.Kind)
	} else if f.Severity == "critical" && !j.isOutage(at) {
		found = append(found, "critical "+f.Kind)
	}
	isElsewhere := j.inTruth(at, func(t *Truth) bool { return slices.Contains(t.Places, f.Place) })
	if f.hasPlace() && f.Place != Cluster && !isElsewhere {
		found = append(found, "place "+f.Place)
	}
	for _, cause := range f.supportedCauses() {
		if !j.has(cause, at) {
			found = append(found, cause)
		}
	}
	if by := f.ExplainedBy; by != nil && !(&subjectJudge{by.Subject, j.recording, j.faults}).has(by.Kind, at) {
		found = append(found, fmt.Sprint("explained by ", by.Subject))
	}
	return found
}

// grade returns the false assertions in the subject's samples. Its times count from the start of the recording.
func (j *subjectJudge) grade(samples []sample) grade {
	g := grade{errors: make(map[string]string), samples: samples, origin: j.recording.Start()}
	for _, s := range samples {
		for i := range s.diagnosis.Findings {
			f := &s.diagnosis.Findings[i]
			if f.Severity == "info" {
				continue
			}
			for _, kind := range j.falsehoods(f, s.at) {
				if g.errors[kind] == "" {
					g.falseAssertions = append(g.falseAssertions, kind)
				}
				g.errors[kind] = cmp.Or(g.errors[kind], fmt.Sprintf("at %s: %s", s.at.UTC().Format(time.TimeOnly), f.Summary))
			}
		}
	}
	return g
}

// checkSubjectSamples adds the false assertions about any broker, any topic or the cluster during the scenario's fault.
func (j *judge) checkSubjectSamples() {
	period := j.faultPeriod(j.resolvesWithin())
	for subject, samples := range j.subjects {
		during := slices.DeleteFunc(slices.Clone(samples), func(s sample) bool { return !period.contains(s.at) })
		for kind, details := range (&subjectJudge{subject, j.recording, j.faults}).grade(during).errors {
			j.fail(fmt.Sprint(kind, " of ", subject), "%s", details)
		}
	}
}

// checkExplainedBy checks a group's finding that is attributed to another subject. That subject must have an outage, or
// be the Truth.Culprit. A group's own fault is never attributed.
func (j *judge) checkExplainedBy(f *finding, at time.Time) {
	if f.ExplainedBy == nil {
		return
	}
	// A broker's fault that is never repaired outlasts the workload.
	isDuringFault := at.After(j.Began) && (j.Recovered.IsZero() || at.Before(j.Recovered.Add(staleness)))
	if isDuringFault && *f.ExplainedBy == (findingID{j.Culprit, j.CulpritKind}) {
		return
	}
	other := subjectJudge{f.ExplainedBy.Subject, j.recording, j.faults}
	isOwnFault := j.faults != nil && !j.hasSubject() && j.isCause(f.Kind) && at.After(j.Began)
	if isOwnFault || !other.has(f.ExplainedBy.Kind, at) || !other.isOutage(at) {
		j.failAssertion(fmt.Sprint("explained by ", other.subject), f, at, f.Evidence)
	}
}
