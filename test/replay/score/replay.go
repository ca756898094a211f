package score

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/alerting/notify"
	"github.com/kraftside/kraftside/internal/app/sidecar"
	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/test/harness/simcluster"
	"github.com/kraftside/kraftside/web/api"
)

// mode is a way of running kraftside.
type mode struct {
	name      string
	level     string // the access level
	oneShot   bool
	latency   time.Duration // of each request
	readsLogs bool
	// readsClientLogs is set for clientLogModes.
	readsClientLogs bool
	// hasPeers is set for peerModes, and diesWithBroker if a sidecar is down whenever its broker is.
	hasPeers, diesWithBroker bool
	// restarts is set if the sidecar is restarted when the manifest says so.
	restarts bool
	// The remaining fields make the variants.
	withoutHeaders, withoutLag, startsLate, addsNoise bool
}

// watchesByPolling reports whether a running sidecar polls the cluster metadata.
func (m *mode) watchesByPolling() bool { return !m.oneShot && m.level != "full" }

var modes = []mode{
	{name: FullMode, level: "full"},
	{name: "offsetsTopic", level: "offsetsTopic"},
	{name: "polling", level: "polling"},
	{name: "oneShot", level: "offsetsTopic", oneShot: true},
	{name: "oneShot+250ms", level: "offsetsTopic", oneShot: true, latency: 250 * time.Millisecond},
	{name: "oneShotPolling+250ms", level: "polling", oneShot: true, latency: 250 * time.Millisecond},
}

var allModes = slices.Concat(modes, []mode{withBrokerLog}, peerModes)

// FullMode is the name of the mode in which a sidecar watches at the full access level.
const FullMode = "full"

// Modes returns the names of all modes.
func Modes() (names []string) {
	for _, m := range allModes {
		names = append(names, m.name)
	}
	return names
}

func modeNamed(t *testing.T, name string) mode {
	all := slices.Concat(allModes, variants, clientLogModes)
	i := slices.IndexFunc(all, func(m mode) bool { return m.name == name })
	if i < 0 {
		t.Fatalf("unknown mode %q; use one of %s", name, strings.Join(Modes(), ", "))
	}
	return all[i]
}

// newReplay returns a replay of a whole recording.
func newReplay(t *testing.T, m mode, recording *simcluster.Recording, manifest *Manifest) replay {
	r := replay{mode: m, recording: recording, start: recording.Start()}
	if m.readsClientLogs {
		r.clientFiles = writeClientFiles(t, recording.ClientLogs, manifest.Runs)
	}
	if m.addsNoise {
		var err error
		r.recording, err = recording.WithNoise()
		require.NoError(t, err)
	}
	if m.startsLate { // half of the faults have begun
		faults := slices.DeleteFunc(slices.Clone(manifest.Runs), func(r Run) bool { return r.Began.IsZero() })
		slices.SortFunc(faults, func(a, b Run) int { return a.Began.Compare(b.Began) })
		// The lag rounds keep their phase. Otherwise the two sidecars would see different states, so the comparison would not test reduced input.
		r.start = r.start.Add(faults[len(faults)/2].Began.Add(Hold).Sub(r.start).Round(config.Default().Lag.Interval))
		manifest.SidecarRestarts = slices.DeleteFunc(manifest.SidecarRestarts, func(s SidecarRestart) bool { return s.At.Before(r.start.Add(Hold)) })
	}
	return r
}

// replay is one run of kraftside on a recording.
type replay struct {
	mode
	recording *simcluster.Recording
	// start is when the replay begins. A sidecar starts after a further startup.
	start time.Time
	// healthyUntil is when the first problem begins. It is zero if that is not known.
	healthyUntil time.Time
	// samples is set if a sidecar's diagnoses are read periodically, which only grading needs.
	samples bool
	// samplesCandidates is set if every sample needs current candidates. Otherwise they are read when a finding changes, and after detailInterval.
	samplesCandidates bool
	// explains is set if the real explain command is run too, with explainFlags.
	explains     bool
	explainFlags []string
	clientFiles  *clientFiles // nil unless the mode reads them
	// onQuestion, if not nil, is called when the user of a group asks.
	onQuestion func(t *testing.T, client *http.Client, group string)
	// subjectOf holds each Truth.Subject by group ID. If there is any, the incidents are listed at the end.
	subjectOf map[string]Subject
	// subjects receives the samples of the brokers, the topics and the cluster, unless it is nil.
	subjects map[Subject][]sample
	// agreement is nil unless the answers are compared with each other.
	agreement *agreement
}

const (
	// sampleInterval is how often a sidecar's diagnoses are read, and therefore the resolution of the time to detection.
	sampleInterval = 5 * time.Second
	// detailInterval is the longest time for which the candidates of an unchanged finding are not read again.
	detailInterval = time.Minute
	// Scenarios whose questions are asked within the same lookInterval share a one-shot query, which starts at its end.
	lookInterval = 5 * time.Second
	// downtime is how long a sidecar is down during a restart.
	downtime = 5 * time.Second
	// startup is the time from the beginning of a replay until a sidecar starts.
	startup = time.Second

	apiAddress, webhookAddress = "127.0.0.1:9464", "127.0.0.1:9465"
)

// observation is what one mode said about one scenario.
type observation struct {
	// watchedFrom is when kraftside started, and answeredAt when it responded to the user's question.
	watchedFrom, answeredAt time.Time
	group                   *group // nil if it was not found
	rebalances              api.Rebalances
	explanation             []byte // the output of explain, if the replay runs it
	// quote holds the lines of a log in the default answer.
	quote []string
	// withClientLog holds the answer in each of clientLogModes.
	withClientLog map[string]*observation
	// logEvidence is set in those observations.
	logEvidence []string
	// samples and notifications cover the whole scenario. A one-shot query has neither.
	samples       []sample
	notifications []notification
	// mentions holds the notifications about other groups that also stand for this one.
	mentions []notification
	// aboutSubject is the answer about the Truth.Subject. It is nil if there is none, or if kraftside did not know.
	aboutSubject *diagnosis
	// incidents holds each running sidecar's list at the end of the replay, if the recording has a Truth.Subject.
	incidents [][]listedIncident
	// isWatching reports whether any sidecar was running at a time. It is nil for a one-shot query.
	isWatching func(time.Time) bool
	// outline identifies the conclusions of the last sample, and detailedAt is when the candidates were last read.
	outline    string
	detailedAt time.Time
}

// group is an api.Group, with the fields that earlier commits lack, so that those can be graded too.
type group struct {
	api.Group
	Diagnosis diagnosis                    `json:"diagnosis"`
	Classic   struct{ Rebalancing *since } `json:"classic"`
}

type diagnosis struct {
	Findings  []finding
	Unchecked []api.UncheckedCondition `json:"uncheckedConditions"`
	Idle      bool
}

type candidate = api.Candidate

type finding struct {
	api.Finding
	Subject      Subject    `json:"subject"`
	ExplainedBy  *findingID `json:"explainedBy"`
	SinceIsBound bool       `json:"sinceIsBound"`
	Messages     *struct {
		Value int64
		Bound string
	} `json:"messages"`
}

type since struct {
	Since        api.Time
	SinceIsBound bool
}

type sample struct {
	at        time.Time
	diagnosis diagnosis
}

// observe runs the replay, and returns the observation of each run, by group ID.
func (m *replay) observe(t *testing.T, manifest *Manifest) map[string]*observation {
	all := make(map[string]*observation)
	for _, run := range manifest.Runs {
		all[run.Group] = new(observation)
	}
	synctest.Test(t, func(t *testing.T) {
		<-time.After(time.Until(m.start.Add(startup)))
		if m.oneShot {
			m.look(t, manifest.Runs, all)
			<-time.After(time.Minute) // a one-shot query shuts down in the background
		} else {
			network := simcluster.NewNetwork(m.recording, m.latency)
			defer network.Wait()
			m.watch(t, network, manifest, all)
		}
	})
	return all
}

// config returns the default settings, with only what selects the access level.
func (m *replay) config(network *simcluster.Network) *config.Config {
	c := config.Default()
	c.Network, c.Kafka.Bootstrap, c.Groups.Scope = network, network.Bootstrap(), config.ScopeAll
	c.HTTP.Listen, c.HTTP.AllowAnonymous, c.Admin.Listen, c.Store.Dir = apiAddress, true, "", ""
	if m.level != "offsetsTopic" || m.oneShot { // one mode has to find the status topics
		c.Connect.StatusTopics = m.recording.StatusTopics()
	}
	// A recording has no response times and no epoch ends, so the write probe can only be checked for false findings. The modes with
	// peers do that. In the modes that are compared with each other, its requests would shift the phases of the other readings.
	c.Kafka.ProbeWrites = m.hasPeers
	switch m.level {
	case "full":
		c.Metadata.Source, c.Metadata.Controllers = config.SourceQuorum, m.recording.Controllers()
		c.Lag.FetchBatchHeaders = !m.withoutHeaders // in place of the log directories, which a recording lacks
		if m.withoutLag {
			c.Lag.Source, c.Lag.FetchBatchHeaders = config.LagNone, false
		}
	case "offsetsTopic":
		c.Metadata.Source, c.Offsets.Source = config.SourcePoll, config.OffsetsKafka
	default:
		c.Metadata.Source, c.Offsets.Source = config.SourcePoll, config.OffsetsPoll
	}
	return c
}

// look runs one-shot queries. With latency or for explain, each is about one group.
// Otherwise they read all groups, like status.
func (m *replay) look(t *testing.T, runs []Run, all map[string]*observation) {
	type query struct {
		start time.Time
		focus string
	}
	queries := make(map[query][]string)
	for _, run := range runs {
		q := query{start: run.Asked.Truncate(lookInterval).Add(lookInterval)}
		if m.latency > 0 || m.explains {
			q.focus = run.Group
		}
		queries[q] = append(queries[q], run.Group)
	}
	var looking sync.WaitGroup
	defer looking.Wait()
	for q, groups := range queries {
		looking.Go(func() {
			network := simcluster.NewNetwork(m.recording, m.latency)
			defer network.Wait()
			start, c := q.start, m.config(network)
			c.Focus = q.focus
			<-time.After(time.Until(start))
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			handler, err := sidecar.Look(ctx, c, "score", func(string) {})
			if err != nil { // the scenarios count as silent
				t.Logf("the one-shot query about %v failed: %v", groups, err)
				return
			}
			for _, id := range groups {
				t.Logf("%s: the one-shot query about %s took %.1f s", m.name, id, time.Since(start).Seconds())
				all[id].watchedFrom = start
				m.ask(t, all[id], &http.Client{Transport: inProcess{handler}}, id)
			}
		})
	}
}

type inProcess struct{ http.Handler }

func (p inProcess) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	p.ServeHTTP(w, r)
	return w.Result(), nil
}

// watch runs one sidecar or the peers for the whole recording, and restarts or stops them as the manifest says.
func (m *replay) watch(t *testing.T, network *simcluster.Network, manifest *Manifest, all map[string]*observation) {
	c := m.config(network)
	c.Notify.Webhook.URL = "http://" + webhookAddress
	// The scenarios are independent, so they must not compete for the rate limit.
	c.Notify.Webhook.MaxPerHour = 6000
	if len(manifest.SidecarRestarts) > 0 {
		c.Store.Dir = filepath.Join(t.TempDir(), "store")
	}
	if m.readsLogs || m.hasPeers && m.recording.HasReadings() {
		var stopWriting func()
		c.BrokerLog.Files, stopWriting = writeLogs(t, m.recording.ServerLogs)
		defer stopWriting()
	}
	firing, received := receiveNotifications(t, network)
	var sidecars deployment = &standalone{network}
	if m.hasPeers {
		sidecars = &peers{m, network, manifest.SidecarOutages}
	}
	var forgotAt time.Time // a wiped sidecar knows nothing of its earlier alerts
	if m.checksAgreement() {
		m.agreement = &agreement{
			healthyUntil: m.healthyUntil,
			brokers:      m.recording.Brokers(), firing: func() []notification { return firing(forgotAt) },
			checkedAt: make(map[accusation]time.Time), failed: make(map[accusation]bool),
		}
	}
	client := sidecars.client()
	stop := m.startSampled(t, sidecars, c, all)
	var asking sync.WaitGroup
	for i, run := range manifest.Runs {
		o := all[run.Group]
		o.watchedFrom, o.isWatching = time.Now(), sidecars.isWatching
		for _, r := range manifest.SidecarRestarts {
			if r.Wipes && r.At.Before(run.Asked) {
				o.watchedFrom = r.At
			}
		}
		asking.Go(func() {
			// The HTTP API limits concurrent requests. A sidecar that starts after the question needs a moment to listen.
			<-time.After(max(time.Until(betweenTicks(run.Asked.Add(time.Second))), startup/10) + time.Duration(i+1)*time.Millisecond)
			m.ask(t, o, client, run.Group)
			<-time.After(time.Until(run.Ended))
		})
	}
	for _, r := range manifest.SidecarRestarts {
		<-time.After(time.Until(r.At))
		stop()
		if r.Wipes {
			assert.NoError(t, os.RemoveAll(c.Store.Dir))
			forgotAt = time.Now()
		}
		<-time.After(downtime)
		stop = m.startSampled(t, sidecars, c, all)
	}
	if asking.Wait(); m.samples {
		<-time.After(time.Until(m.recording.End()))
	}
	var incidents [][]listedIncident
	if len(m.subjectOf) > 0 {
		incidents = listIncidents(t, sidecars.eachClient())
	}
	stop()
	notifications := received()
	for _, run := range manifest.Runs {
		o := all[run.Group]
		o.incidents = incidents
		for _, n := range notifications {
			if (n.Group == run.Group || n.Group == "") && !n.at.After(run.Ended) {
				o.notifications = append(o.notifications, n)
			} else if n.alsoNames(run.Group) && !n.at.After(run.Ended) {
				o.mentions = append(o.mentions, n)
			}
		}
	}
}

// listIncidents returns the incidents of all subjects according to each sidecar.
func listIncidents(t *testing.T, clients []*http.Client) (lists [][]listedIncident) {
	for _, client := range clients {
		var list struct{ Incidents []listedIncident }
		get(t, client, "/v1/incidents?subjects=all&limit=1000", &list)
		lists = append(lists, list.Incidents)
	}
	return lists
}

// startSampled runs the sidecars, and samples their diagnoses, until stop is called.
func (m *replay) startSampled(t *testing.T, sidecars deployment, c *config.Config, all map[string]*observation) (stop func()) {
	stopSidecars, client := sidecars.start(t, c), sidecars.client()
	stopSampling := inBackground(t, func(ctx context.Context) {
		for m.samples && pause.For(ctx, time.Until(betweenTicks(time.Now().Truncate(sampleInterval).Add(sampleInterval)))) == nil {
			began := time.Now()
			m.sampleGroups(t, client, all)
			isDue := began.Sub(began.Truncate(subjectInterval)) < sampleInterval
			// An outage can be shorter than subjectInterval.
			hasChanged := len(m.recording.RegistrationChanges(began.Add(-sampleInterval), began)) > 0
			if m.subjects != nil && (isDue || hasChanged) {
				m.sampleSubjects(t, client)
			}
			if m.agreement != nil && (isDue || hasChanged) {
				m.agreement.check(t, client)
			}
		}
	})
	return func() {
		stopSampling()
		stopSidecars()
	}
}

func (m *replay) sampleGroups(t *testing.T, client *http.Client, all map[string]*observation) {
	var list struct {
		Groups []struct {
			Group     string
			Diagnosis diagnosis
		}
		Next string
	}
	get(t, client, fmt.Sprint("/v1/groups?limit=1000&candidates=", m.samplesCandidates), &list)
	assert.Empty(t, list.Next, "the groups must fit on one page")
	for _, g := range list.Groups {
		switch o := all[g.Group]; {
		case o == nil:
		case m.samplesCandidates:
			o.samples = append(o.samples, sample{time.Now(), g.Diagnosis})
		default:
			m.sample(t, client, g.Group, o, g.Diagnosis)
		}
	}
}

// sample adds a diagnosis from a list of groups, which omits the candidates. It requests those if they may have changed.
func (m *replay) sample(t *testing.T, client *http.Client, id string, o *observation, listed diagnosis) {
	var outline strings.Builder
	for _, f := range listed.Findings {
		if f.Differential != nil {
			outline.WriteString(fmt.Sprint(f.Kind, f.Place, f.leadingCause(), f.suspects()))
		}
	}
	if outline.String() != "" && (outline.String() != o.outline || time.Since(o.detailedAt) >= detailInterval) {
		var g struct{ Diagnosis diagnosis }
		get(t, client, "/v1/groups/"+url.PathEscape(id), &g)
		listed, o.detailedAt = g.Diagnosis, time.Now()
	}
	o.samples, o.outline = append(o.samples, sample{time.Now(), listed}), outline.String()
}

// betweenTicks moves t within its second, away from the whole second at which a sidecar's periodic tasks run.
func betweenTicks(t time.Time) time.Time { return t.Truncate(time.Second).Add(337 * time.Millisecond) }

// receiveNotifications serves the webhook. firing returns the alerts that have fired since a time, and have not been resolved.
// stop stops the webhook, and returns the messages in order.
func receiveNotifications(t *testing.T, network *simcluster.Network) (firing func(since time.Time) []notification, stop func() []notification) {
	listener, err := network.Listen("tcp", webhookAddress)
	require.NoError(t, err)
	var received []notification
	var mu sync.Mutex
	kinds := make(map[string]string) // by alert ID
	server := &http.Server{Handler: http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		n := notification{at: time.Now()}
		if assert.NoError(t, json.NewDecoder(r.Body).Decode(&n)) {
			mu.Lock()
			defer mu.Unlock()
			if n.isFiring() {
				kinds[n.ID] = n.CurrentKind
			}
			n.CurrentKind = kinds[n.ID] // a resolution is about the subject that was notified
			received = append(received, n)
			text := notify.Alert{Summary: n.Summary, Place: n.Place, Evidence: n.Evidence, Remedy: n.Remedy}
			assert.LessOrEqual(t, text.Words(), notify.MaxWords, "%+v", n)
		}
	})}
	go func() { _ = server.Serve(listener) }() // it ends with Shutdown
	firing = func(since time.Time) (all []notification) {
		mu.Lock()
		defer mu.Unlock()
		for _, n := range received {
			all = slices.DeleteFunc(all, func(earlier notification) bool { return earlier.ID == n.ID })
			if n.isFiring() && n.at.After(since) {
				all = append(all, n)
			}
		}
		return all
	}
	return firing, func() []notification {
		assert.NoError(t, server.Shutdown(context.Background()))
		return received
	}
}

// ask requests what `kraftside explain` does.
func (m *replay) ask(t *testing.T, o *observation, client *http.Client, id string) {
	o.answeredAt = time.Now()
	get(t, client, "/v1/groups/"+url.PathEscape(id), &o.group)
	get(t, client, "/v1/groups/"+url.PathEscape(id)+"/rebalances?last=100", &o.rebalances)
	if subject, has := m.subjectOf[id]; has {
		o.aboutSubject = diagnoseSubject(t, client, subject)
	}
	if m.onQuestion != nil {
		m.onQuestion(t, client, id)
	}
	if m.explains {
		o.explanation = runExplain(t, client, id, "", m.explainFlags)
		if subject, has := m.subjectOf[id]; has {
			o.explanation = append(o.explanation, explainSubject(t, client, subject, m.explainFlags)...)
		}
	}
	if m.readsClientLogs && assert.NotNil(t, o.group, id) {
		m.askWithClientLogs(t, o, client, id)
	}
}

// get decodes a response. It leaves into unchanged if kraftside says that it does not know.
func get(t *testing.T, client *http.Client, path string, into any) {
	resp, err := client.Get(fmt.Sprint("http://", apiAddress, path))
	if errors.Is(err, errNoSidecar) || !assert.NoError(t, err) {
		return
	}
	defer resp.Body.Close()
	if resp.StatusCode == http.StatusOK {
		assert.NoError(t, json.NewDecoder(resp.Body).Decode(into))
	} else {
		assert.Contains(t, []int{http.StatusNotFound, http.StatusServiceUnavailable}, resp.StatusCode, path)
	}
}
