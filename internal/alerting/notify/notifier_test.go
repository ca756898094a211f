package notify

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/test/harness/sampling"
)

// world runs a Notifier in simulated time, with in-memory receivers.
type world struct {
	t      *testing.T
	config config.Notify
	dir    string
	n      *Notifier
	stop   func()
	active []Alert
	status Status
	// previous is passed to the next Notifier.
	previous *Notifier

	mu       sync.Mutex
	respond  func(http.ResponseWriter, *http.Request) // replaces the webhook's response, if set
	attempts []time.Time                              // of the webhook
	messages []webhookMessage
	alerts   []postableAlert
	counts   map[string]int
	// down is the host of an Alertmanager that fails, and resolutions lists the resolved groups that each host has accepted.
	down        string
	resolutions map[string][]string
}

func simulate(t *testing.T, test func(*world)) {
	synctest.Test(t, func(t *testing.T) {
		w := &world{t: t, config: config.Default().Notify, dir: t.TempDir(), status: Ended, counts: map[string]int{}}
		w.resolutions = make(map[string][]string)
		w.config.Alertmanager.URL, w.config.Webhook.URL = "http://alertmanager", "http://webhook"
		w.start()
		defer func() { w.stop() }()
		test(w)
	})
}

func (w *world) start() {
	w.n = New(Options{Config: &w.config, Dir: w.dir, Previous: w.previous, Transport: w, Log: slog.New(slog.DiscardHandler), Count: func(output, result string, n int) {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.counts[output+" "+result] += n
	}})
	ctx, cancel := context.WithCancel(w.t.Context())
	var senders sync.WaitGroup
	for _, send := range w.n.Senders() {
		senders.Go(func() { send(ctx) })
	}
	w.stop = func() { cancel(); senders.Wait() }
}

// restart stands for kill -9, because a Notifier stores nothing when it stops.
func (w *world) restart() {
	w.stop()
	w.start()
}

func (w *world) RoundTrip(r *http.Request) (*http.Response, error) {
	recorder := httptest.NewRecorder()
	w.mu.Lock()
	respond := w.respond
	if r.URL.Host == "webhook" {
		w.attempts = append(w.attempts, time.Now())
	}
	w.mu.Unlock()
	if r.URL.Host == "webhook" && respond != nil {
		if respond(recorder, r); r.Context().Err() != nil {
			return nil, r.Context().Err()
		}
		return recorder.Result(), nil
	}
	body, _ := io.ReadAll(r.Body)
	w.mu.Lock()
	defer w.mu.Unlock()
	if r.URL.Host == "webhook" {
		w.messages = append(w.messages, webhookMessage{})
		return recorder.Result(), json.Unmarshal(body, &w.messages[len(w.messages)-1])
	}
	if r.URL.Host == w.down {
		recorder.WriteHeader(http.StatusServiceUnavailable)
		return recorder.Result(), nil
	}
	var alerts []postableAlert
	err := json.Unmarshal(body, &alerts)
	for _, a := range alerts {
		if !a.EndsAt.After(time.Now()) {
			w.resolutions[r.URL.Host] = append(w.resolutions[r.URL.Host], a.Labels["group"])
		}
	}
	w.alerts = append(w.alerts, alerts...)
	return recorder.Result(), err
}

func (w *world) respondWith(respond func(http.ResponseWriter, *http.Request)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.respond = respond
}

func (w *world) run(d time.Duration) {
	for range d / (5 * time.Second) {
		<-time.After(5 * time.Second)
		w.n.Update(w.active, func(*Alert) Status { return w.status })
		synctest.Wait()
	}
}

// received returns the webhook's messages since the last call, as "status severity group".
func (w *world) received() (all []string) {
	for _, m := range w.messages {
		all = append(all, strings.TrimSpace(m.Status+" "+m.Severity+" "+m.Group))
	}
	w.messages = nil
	return all
}

// firing returns the severities that fire according to the latest posts to Alertmanager.
func (w *world) firing() (severities []string) {
	for _, severity := range []string{"warning", "critical"} {
		var endsAt time.Time
		for _, a := range w.alerts {
			if a.Labels["severity"] == severity {
				endsAt = a.EndsAt
			}
		}
		if endsAt.After(time.Now()) {
			severities = append(severities, severity)
		}
	}
	return severities
}

func stuck(group, severity string) Alert {
	return Alert{Class: Finding, Cluster: "prod", Kind: "stuck", Group: group, Severity: severity, Summary: group + " is stuck."}
}

func TestFiresOnceAndResolves(t *testing.T) {
	simulate(t, func(w *world) {
		w.active = []Alert{stuck("g", "critical")}
		w.run(2 * time.Minute)
		require.Empty(t, w.messages)
		require.Empty(t, w.alerts)

		w.run(time.Hour)
		require.Len(t, w.alerts, 60, "one post per minute")
		for _, a := range w.alerts {
			require.Equal(t, map[string]string{
				"alertname": "KraftsideFinding", "cluster": "prod", "group": "g", "kind": "stuck", "severity": "critical",
			}, a.Labels)
			require.Equal(t, w.alerts[0].StartsAt, a.StartsAt)
		}
		id := w.messages[0].ID
		require.Equal(t, []string{"firing critical g"}, w.received())

		present := w.active
		w.active = nil
		w.run(25 * time.Second)
		w.active = present
		w.run(time.Minute)
		require.Empty(t, w.messages, "a short gap is not a resolution")

		w.active = nil
		w.run(time.Minute)
		require.Equal(t, id, w.messages[0].ID)
		require.Equal(t, []string{"resolved critical g"}, w.received())
		require.Empty(t, w.firing())
	})
}

// runWithout is like run, while the Alertmanager on one host fails.
func (w *world) runWithout(host string, d time.Duration) {
	setDown := func(host string) {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.down = host
	}
	setDown(host)
	w.run(d)
	setDown("")
}

// Alertmanager would notify the firing alert again each time that the two resolutions alternate.
func TestResolutionIsPostedOnce(t *testing.T) {
	simulate(t, func(w *world) {
		w.active = []Alert{stuck("firing", "critical"), stuck("second", "critical"), stuck("first", "critical")}
		w.run(3 * time.Minute)
		w.active = w.active[:2]
		w.run(20 * time.Second)
		w.active = w.active[:1]
		w.run(2 * time.Minute)
		w.restart()
		w.run(time.Hour)
		require.Equal(t, []string{"first", "second"}, w.resolutions["alertmanager"])
	})
}

func TestResolutionOutlastsAlertmanagerDowntime(t *testing.T) {
	simulate(t, func(w *world) {
		w.active = []Alert{stuck("g", "critical")}
		w.run(3 * time.Minute)
		w.active = nil
		w.runWithout("alertmanager", 20*time.Minute)
		w.run(time.Hour)
		require.Equal(t, []string{"g"}, w.resolutions["alertmanager"])
	})
}

func TestResolutionIsRepeatedAfterAlertmanagerMayHaveLostIt(t *testing.T) {
	simulate(t, func(w *world) {
		w.active = []Alert{stuck("g", "critical")}
		w.run(3 * time.Minute)
		w.active = nil
		w.run(time.Minute)
		w.runWithout("alertmanager", time.Minute)
		w.run(time.Hour)
		require.Equal(t, []string{"g", "g"}, w.resolutions["alertmanager"])
	})
}

func TestResolutionIsRepeatedForTheReplicaThatMissedIt(t *testing.T) {
	for name, c := range map[string]struct {
		after func(*world)
		want  []string
	}{
		"within five minutes":              {func(w *world) { w.runWithout("second", 4*time.Minute) }, []string{"g"}},
		"not after five minutes":           {func(w *world) { w.runWithout("second", 6*time.Minute) }, nil},
		"after a restart":                  {(*world).restart, []string{"g"}},
		"not without evidence":             {func(w *world) { w.status = Unknown }, nil},
		"not over another sidecar's alert": {func(w *world) { w.status = Continues }, nil},
		"not over a new alert": {func(w *world) {
			a := stuck("g", "critical")
			a.Since = time.Now().Add(-time.Hour)
			w.active = []Alert{a}
		}, nil},
	} {
		simulate(t, func(w *world) {
			w.config.Alertmanager.URL = "http://first,http://second"
			w.restart()
			w.active = []Alert{stuck("g", "critical")}
			w.run(3 * time.Minute)
			w.active = nil
			w.runWithout("second", resolveAfter+5*time.Second)
			c.after(w)
			w.run(time.Hour)
			require.Equal(t, []string{"g"}, w.resolutions["first"], name)
			require.Equal(t, c.want, w.resolutions["second"], name)
			require.Len(t, slices.DeleteFunc(w.received(), func(m string) bool { return m != "resolved critical g" }), 1, name)
		})
	}
}

func TestAlertFollowsItsIncident(t *testing.T) {
	simulate(t, func(w *world) {
		of := func(kind, current string, labels map[string]string) []Alert {
			a := stuck("g", "critical")
			a.Kind, a.CurrentKind, a.Incident, a.Labels = kind, current, "1f", labels
			return []Alert{a}
		}
		for _, kind := range []string{"noConsumers", "crashLoop", "stuck"} { // the finding changes while the alert waits
			w.active = of(kind, kind, map[string]string{"team": "payments", "severity": "low", "broker": "7"})
			w.run(45 * time.Second)
		}
		w.active = of("stuck", "noConsumers", map[string]string{"team": "other"})
		w.run(2 * time.Minute)
		for _, a := range w.alerts {
			require.Equal(t, map[string]string{
				"alertname": "KraftsideFinding", "cluster": "prod", "group": "g", "kind": "stuck", "severity": "critical", "team": "payments",
			}, a.Labels)
		}
		require.Equal(t, "noConsumers", w.alerts[len(w.alerts)-1].Annotations["current_kind"])

		for range 10 {
			<-time.After(5 * time.Second)
			w.n.Update(nil, func(a *Alert) Status { a.Outcome = "deleted"; return Ended })
			synctest.Wait()
		}
		require.Len(t, w.messages, 2)
		firing, resolved := w.messages[0], w.messages[1]
		require.Equal(t, []string{firing.ID, "stuck", "noConsumers", "deleted", "payments"},
			[]string{resolved.ID, resolved.Kind, resolved.CurrentKind, resolved.Outcome, resolved.Labels["team"]})
	})
}

func TestKnownStartShortensTheWait(t *testing.T) {
	simulate(t, func(w *world) {
		a := stuck("g", "critical")
		a.Since = time.Now().Add(-5 * time.Minute)
		w.active = []Alert{a}
		w.run(confirmAfter)
		require.Empty(t, w.messages)
		w.run(5 * time.Second)
		require.Equal(t, a.Since.UTC(), w.messages[0].StartsAt)
	})
}

func TestPendingShortensTheWait(t *testing.T) {
	certain, doubtful := stuck("g", "critical"), stuck("g", "critical")
	certain.Pending = 15 * time.Second
	for name, c := range map[string]struct {
		// between is the active list of one update after the first two.
		between       []Alert
		isForExplicit bool
		want          time.Duration
	}{
		"without a break":       {between: []Alert{certain}, want: 20 * time.Second},
		"after a gap":           {want: 35 * time.Second},
		"after a doubt":         {between: []Alert{doubtful}, want: 35 * time.Second},
		"with an explicit wait": {between: []Alert{certain}, isForExplicit: true, want: 125 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(w *world) {
				w.config.IsForExplicit = c.isForExplicit
				began := time.Now()
				w.active = []Alert{certain}
				w.run(10 * time.Second)
				w.active = c.between
				w.run(5 * time.Second)
				w.active = []Alert{certain}
				w.run(3 * time.Minute)
				require.Len(t, w.attempts, 1)
				require.Equal(t, c.want, w.attempts[0].Sub(began))
			})
		})
	}
}

func TestSeverityChanges(t *testing.T) {
	simulate(t, func(w *world) {
		for _, severity := range []string{"warning", "critical", "warning"} {
			w.active = []Alert{stuck("g", severity)}
			w.run(5 * time.Minute)
		}
		require.Equal(t, []string{"firing warning g", "firing critical g"}, w.received())
		require.Equal(t, []string{"warning", "critical"}, w.firing())
		w.active = nil
		w.run(time.Minute)
		require.Equal(t, []string{"resolved critical g"}, w.received())
		require.Empty(t, w.firing())

		for _, severity := range []string{"critical", "warning"} {
			w.active = []Alert{{Class: Cluster, Kind: "brokerDown", Broker: "3", Severity: severity}}
			w.run(5 * time.Minute)
		}
		require.Equal(t, []string{"firing critical", "resolved critical", "firing warning"}, w.received())
		require.Equal(t, []string{"warning"}, w.firing())
	})
}

func TestNoResolutionWithoutEvidence(t *testing.T) {
	for status, firesFor := range map[Status]time.Duration{Unknown: forgetAfter, Transferred: 0} {
		simulate(t, func(w *world) {
			w.active = []Alert{stuck("g", "critical")}
			w.run(3 * time.Minute)
			w.active, w.status = nil, status
			w.run(firesFor + 5*time.Minute)
			require.NotEmpty(t, w.firing())
			w.run(10 * time.Minute)
			require.Empty(t, w.firing(), "it expires")
			require.Equal(t, []string{"firing critical g"}, w.received())
		})
	}
}

func TestPauseIsOneMessage(t *testing.T) {
	simulate(t, func(w *world) {
		for _, episode := range []string{"a", "b"} {
			w.active = []Alert{{Class: Pause, Kind: "rebalancePause", Group: "g", Severity: "warning", Episode: episode}}
			w.run(5 * time.Second)
			require.Len(t, w.messages, 1)
		}
		w.active = nil
		w.run(time.Minute)
		require.Equal(t, []string{"firing warning g"}, w.received())
		require.Empty(t, w.firing())
	})
}

func TestRestartLosesAndRepeatsNothing(t *testing.T) {
	simulate(t, func(w *world) {
		started := w.n.Started()
		w.respondWith(func(r http.ResponseWriter, _ *http.Request) { r.WriteHeader(http.StatusBadGateway) })
		w.active = []Alert{stuck("g", "critical")}
		w.run(3 * time.Minute)
		w.restart()
		w.respondWith(nil)
		w.run(time.Minute)
		require.Equal(t, []string{"firing critical g"}, w.received())

		w.restart()
		w.run(20 * time.Minute)
		require.Empty(t, w.messages)
		require.NotEmpty(t, w.firing())

		w.active = nil
		w.restart()
		w.run(time.Minute)
		require.Equal(t, []string{"resolved critical g"}, w.received())
		require.True(t, started.Equal(w.n.Started()))
	})
}

// The first input is a state as the first release with notifications stores it.
func TestStateFiles(t *testing.T) {
	const alert = `"class":"KraftsideFinding","cluster":"prod","kind":"stuck","group":"g","severity":"critical",` +
		`"summary":"g is stuck.","url":"","since":"1999-12-31T23:00:00Z","severities":["critical"]`
	for content, want := range map[string][]string{
		`{"started":"1999-12-01T00:00:00Z","firing":[{` + alert + `,"announced":"critical"}],` +
			`"queues":{"webhook":[{` + alert + `,"at":"1999-12-31T23:59:00Z"}]}}`: {"firing critical g", "resolved critical g"},
		`{"firing":[null,{}],"queues":{"webhook":[null,{"resolved":true}]}}`: nil,
		`{"firing":[`: nil,
	} {
		simulate(t, func(w *world) {
			require.NoError(t, os.WriteFile(filepath.Join(w.dir, stateFile), []byte(content), 0o600))
			w.restart()
			w.run(time.Minute)
			require.Equal(t, want, w.received())
		})
	}
}

func TestRateLimit(t *testing.T) {
	sampling.Skip(t)
	simulate(t, func(w *world) {
		for i := range maxAlerts + 5 {
			w.active = append(w.active, stuck(fmt.Sprintf("g%04d", i), "critical"))
		}
		w.active = append(w.active, Alert{Class: Cluster, Kind: "brokerDown", Severity: "warning"})
		w.run(2*time.Minute + 5*time.Second)
		require.Len(t, w.messages, 10)
		require.Equal(t, "brokerDown", w.messages[0].Kind)
		require.Equal(t, maxAlerts-10, w.messages[9].Suppressed)
		require.Len(t, w.alerts, maxAlerts)

		w.run(10*time.Minute + 5*time.Second)
		require.Len(t, w.received(), 20)
		require.Equal(t, maxAlerts-10+6, w.counts["webhook suppressed"])
		require.Equal(t, 6, w.counts["alertmanager suppressed"])
		w.active = nil
		w.run(time.Minute)
		require.Len(t, w.received(), 20, "only the alerts that were sent are resolved")
	})
}

func TestRetries(t *testing.T) {
	status := func(code int, retryAfter func() string) func(http.ResponseWriter, *http.Request) {
		return func(r http.ResponseWriter, _ *http.Request) {
			r.Header().Set("Retry-After", retryAfter())
			r.WriteHeader(code)
		}
	}
	text := func(s string) func() string { return func() string { return s } }
	inTenMinutes := func() string { return time.Now().Add(10 * time.Minute).UTC().Format(http.TimeFormat) }
	for name, c := range map[string]struct {
		respond  func(http.ResponseWriter, *http.Request)
		attempts int
		firstGap time.Duration
	}{
		"unavailable":     {status(503, text("soon")), 125, time.Second},
		"seconds":         {status(429, text("600")), 12, 10 * time.Minute},
		"date":            {status(503, inTenMinutes), 12, 10 * time.Minute},
		"excessive delay": {status(429, text("99999999999999")), 2, maxAge},
		"invalid message": {status(400, text("")), 24, rejectedRetry},
		"hangs":           {func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }, 108, requestTimeout + time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(w *world) {
				w.respondWith(c.respond)
				w.active = []Alert{stuck("g", "critical")}
				w.run(2*time.Hour + 2*time.Minute)
				require.Len(t, w.attempts, c.attempts)
				require.Equal(t, c.firstGap, w.attempts[1].Sub(w.attempts[0]))
				require.Len(t, w.alerts, 120, "the other output is not delayed")

				w.restart()
				w.active[0].Summary = "g has been stuck for hours."
				w.run(10 * time.Second)
				w.respondWith(nil)
				w.run(maxAge + time.Minute)
				require.Len(t, w.messages, 1)
				require.Equal(t, w.active[0].Summary, w.messages[0].Summary)
			})
		})
	}
}

func TestWebhookLearnsOfEveryEnd(t *testing.T) {
	simulate(t, func(w *world) {
		w.active = []Alert{stuck("delivered", "critical")}
		w.run(3 * time.Minute)
		w.respondWith(func(r http.ResponseWriter, _ *http.Request) { r.WriteHeader(http.StatusBadGateway) })
		w.active = []Alert{stuck("missed", "critical")}
		w.run(10 * time.Minute)
		w.active = nil
		w.run(3 * time.Hour)
		w.respondWith(nil)
		w.run(2 * time.Minute)
		require.Equal(t, []string{"firing critical delivered", "resolved critical delivered", "resolved critical missed"}, w.received(),
			"an alert that ended hours ago wakes nobody")
	})
}

// blockWrites makes every attempt to store the state fail, until unblock is called.
func blockWrites(t *testing.T, dir string) (unblock func()) {
	spare := filepath.Join(dir, stateFile+".new")
	require.NoError(t, os.RemoveAll(spare))
	require.NoError(t, os.Mkdir(spare, 0o700))
	return func() { require.NoError(t, os.Remove(spare)) }
}

func TestUnwritableStateRepeatsNothing(t *testing.T) {
	simulate(t, func(w *world) {
		unblock := blockWrites(t, w.dir)
		w.active = []Alert{stuck("g", "critical")}
		w.run(3 * time.Minute)
		w.previous = w.n
		w.restart()
		w.run(5 * time.Minute)
		require.Equal(t, []string{"firing critical g"}, w.received(), "after a restart within the process")

		unblock()
		w.run(5 * time.Second)
		w.previous = nil
		w.restart()
		w.run(5 * time.Minute)
		require.Empty(t, w.messages, "after a restart of the process")
	})
}

func TestStateNeedsNoNewDiskSpace(t *testing.T) {
	path := filepath.Join(t.TempDir(), stateFile)
	require.NoError(t, replaceFile(path, []byte("0")))
	var reserved []os.FileInfo
	for _, name := range []string{path, path + ".new"} {
		f, err := os.Open(name) // an open file's inode cannot be reused
		require.NoError(t, err)
		defer f.Close()
		info, err := f.Stat()
		require.NoError(t, err)
		require.Greater(t, info.Size(), int64(headroom))
		reserved = append(reserved, info)
	}
	for _, content := range []string{`"long content"`, "2", "3"} {
		require.NoError(t, replaceFile(path, []byte(content)))
		stored, err := os.ReadFile(path)
		require.NoError(t, err)
		require.Equal(t, content, strings.TrimSpace(string(stored)))
		info, err := os.Stat(path)
		require.NoError(t, err)
		require.True(t, os.SameFile(info, reserved[0]) || os.SameFile(info, reserved[1]))
	}
}

func brokerDown(since time.Time) Alert {
	return Alert{Class: Cluster, Cluster: "prod", Kind: "brokerDown", Broker: "1", Severity: "critical", Summary: "It is down.", Since: since}
}

func TestClusterAlertIsResolvedAfterLongBlindness(t *testing.T) {
	simulate(t, func(w *world) {
		w.active = []Alert{brokerDown(time.Time{})}
		w.run(3 * time.Minute)
		w.active, w.status = nil, Unknown
		w.run(forgetAfter + 20*time.Minute)
		require.Empty(t, w.firing(), "it expires in Alertmanager")
		w.status = Ended
		w.run(time.Minute)
		require.Equal(t, []string{"firing critical", "resolved critical"}, w.received())
	})
}

func TestPresumedAlertIsOnlyResolved(t *testing.T) {
	simulate(t, func(w *world) {
		presumed := []Alert{brokerDown(time.Now().Add(-time.Hour))}
		w.status = Ended
		for range 2 { // the second time, there is a record of its resolution
			w.n.Presume(presumed)
			w.run(time.Minute)
		}
		require.Equal(t, []string{"resolved critical"}, w.received())
	})
}

func TestWaitEndsWithItsUpdateDespiteJitter(t *testing.T) {
	simulate(t, func(w *world) {
		w.active = []Alert{{Class: Finding, Kind: "stuck", Group: "g", Severity: "critical", Since: time.Now().Add(-time.Hour)}}
		update := func(after time.Duration) {
			<-time.After(after)
			w.n.Update(w.active, func(*Alert) Status { return w.status })
			synctest.Wait()
		}
		update(250 * time.Millisecond)
		update(confirmAfter - time.Second - 250*time.Millisecond)
		require.Empty(t, w.received())
		require.False(t, w.n.HasDueAlert(time.Now()))
		require.True(t, w.n.HasDueAlert(time.Now().Add(time.Second)))
		update(time.Second)
		require.Equal(t, []string{"firing critical g"}, w.received())
		require.False(t, w.n.HasDueAlert(time.Now()))
	})
}

func TestAdditionalUpdateDoesNotRestartPending(t *testing.T) {
	simulate(t, func(w *world) {
		flapping := []Alert{{Class: Cluster, Kind: "brokerDown", Severity: "critical", Since: time.Now(), Pending: 15 * time.Second}}
		w.active = flapping
		w.run(10 * time.Second)
		<-time.After(time.Second)
		w.n.Update(nil, func(*Alert) Status { return w.status })
		<-time.After(time.Second)
		w.n.Update(flapping, func(*Alert) Status { return w.status })
		w.run(10 * time.Second)
		require.Len(t, w.received(), 1)
	})
}
