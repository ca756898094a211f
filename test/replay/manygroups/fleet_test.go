package manygroups

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/alerting/alerts"
	"github.com/kraftside/kraftside/internal/alerting/notify"
	"github.com/kraftside/kraftside/internal/cli/answer"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/config/grouprules"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/internal/serve/web"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/lagtest"
	"github.com/kraftside/kraftside/web/api"
)

// fleet is a cluster whose sidecars each send the alerts of some groups. The first one also serves the HTTP API.
type fleet struct {
	*lagtest.World
	t        *testing.T
	sidecars []*sidecar
	rules    *grouprules.List
	// victims all read the topic orders. bystander reads another topic.
	victims   []*lagtest.Reader
	bystander *lagtest.Reader
	// interval is the time between two evaluations of the alerts.
	interval time.Duration

	mu       sync.Mutex
	received []message
}

type sidecar struct {
	rules     alerts.Rules
	notifier  *notify.Notifier
	incidents *incident.Log
}

type message struct {
	Status, Severity, Group, Summary, Evidence string
	Labels                                     map[string]string
}

// simulate runs a test on groups that have been healthy for long enough to have a baseline. configure may be nil.
func simulate(t *testing.T, numGroups, numSidecars int, configure func(*config.Notify), test func(*fleet)) {
	synctest.Test(t, func(t *testing.T) {
		<-time.After(time.Until(time.Unix(1_700_000_000, 0))) // the time at which the cluster's clock starts
		f := &fleet{World: lagtest.New(t, nil), t: t, interval: 5 * time.Second}
		f.Topic("orders", 10)
		f.Topic("other", 10)
		f.bystander = f.Reader("bystander-0", "other", 100)
		if numGroups > 0 {
			f.victims = f.Readers(numbered("app", numGroups), "orders", 100)
		}
		for number := range numSidecars {
			f.addSidecar(number, numSidecars, configure)
		}
		f.sidecars[0].incidents = f.View().Incidents
		f.Run(10 * time.Minute)
		test(f)
	})
}

func numbered(prefix string, count int) (ids []string) {
	for i := range count {
		ids = append(ids, fmt.Sprintf("%s-%05d", prefix, i))
	}
	return ids
}

// addSidecar adds the sidecar that selects the groups whose last digit has the given remainder.
func (f *fleet) addSidecar(number, numSidecars int, configure func(*config.Notify)) {
	c := config.Default().Notify
	var digits strings.Builder
	for digit := number; digit < 10; digit += numSidecars {
		digits.WriteString(strconv.Itoa(digit))
	}
	c.Webhook.URL, c.Include = "http://webhook.test", "["+digits.String()+"]$"
	if configure != nil {
		configure(&c)
	}
	s := &sidecar{incidents: new(incident.Log)}
	s.notifier = notify.New(notify.Options{Config: &c, Log: slog.New(slog.DiscardHandler), Count: func(string, string, int) {}, Transport: f})
	s.rules = alerts.Rules{
		Config: &c, UIURL: "http://ui/", Started: time.Now(), Sender: s.notifier, Claims: new(alerts.Claims),
		Checker: func(v *pipeline.View, now time.Time) *diagnose.Checker {
			return diagnose.NewChecker(v, now, f.AppendOffsets, f.Tracker).WithRules(f.rules).WithReuse()
		},
		GroupRules:     func() *grouprules.List { return f.rules },
		ReportsCluster: func(context.Context) bool { return number == 0 },
		PeerClaims: func(context.Context) (all [][]byte) {
			for _, peer := range f.sidecars {
				if peer != s {
					all = append(all, peer.rules.Claims.Encode())
				}
			}
			return all
		},
	}
	for _, send := range s.notifier.Senders() {
		go send(f.t.Context())
	}
	f.sidecars = append(f.sidecars, s)
}

// RoundTrip is the webhook.
func (f *fleet) RoundTrip(r *http.Request) (*http.Response, error) {
	var m message
	err := json.NewDecoder(r.Body).Decode(&m)
	f.t.Logf("%s: %+v", time.Now().UTC().Format(time.TimeOnly), m)
	f.mu.Lock()
	defer f.mu.Unlock()
	f.received = append(f.received, m)
	return &http.Response{StatusCode: http.StatusOK, Body: http.NoBody}, err
}

// watch runs the cluster and the sidecars, and returns the messages that were sent meanwhile.
func (f *fleet) watch(d time.Duration) []message {
	for range d / f.interval {
		f.Run(f.interval)
		f.Wait(time.Since(f.Now()))
		for _, s := range f.sidecars {
			f.evaluate(s)
		}
		synctest.Wait()
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	received := f.received
	f.received = nil
	return received
}

func (f *fleet) evaluate(s *sidecar) {
	v := *f.View()
	v.Incidents = s.incidents
	o := s.rules.Observe(f.t.Context(), &v, "prod", time.Now())
	s.notifier.Update(o.Active, func(a *notify.Alert) notify.Status { return o.Status(f.t.Context(), a) })
}

// denyOrders adds an ACL that stops all victims.
func (f *fleet) denyOrders() {
	f.Wait(time.Since(f.Now()))
	f.Metadata(`AccessControlEntryRecord {"id":"$1","resourceType":2,"resourceName":"orders","patternType":3,` +
		`"principal":"User:*","host":"*","operation":3,"permissionType":2}`)
	setRate(f.victims, 0)
}

func setRate(readers []*lagtest.Reader, rate float64) {
	for _, r := range readers {
		r.Rate = rate
	}
}

func (f *fleet) get(path string, into any) {
	server, err := web.New(web.Options{
		View: f.View, Now: time.Now, Commits: f.AppendOffsets, Lag: func() *lag.Tracker { return f.Tracker },
		GroupRules: func() *grouprules.List { return f.rules }, Access: web.Access{AllowAnonymous: true},
	})
	require.NoError(f.t, err)
	response := httptest.NewRecorder()
	server.ServeHTTP(response, httptest.NewRequestWithContext(f.t.Context(), http.MethodGet, "http://localhost"+path, nil))
	require.Equal(f.t, http.StatusOK, response.Code, response.Body)
	require.NoError(f.t, json.Unmarshal(response.Body.Bytes(), into))
}

func (f *fleet) status() (*api.Attention, string) {
	status := new(api.Status)
	f.get("/v1/status", status)
	return status.Attention, f.print(answer.NewStatus(status, false).Text)
}

// incidents reads the list in small pages, so that a cohort spans several.
func (f *fleet) incidents() ([]api.Incident, string) {
	var all []api.Incident
	for after := ""; ; {
		var page api.IncidentList
		f.get("/v1/incidents?limit=7&after="+after, &page)
		if all, after = append(all, page.Incidents...), page.Next; after == "" {
			break
		}
	}
	list := answer.NewIncidentList(all, "", answer.Scope{})
	return list.Incidents, f.print(list.Text)
}

func (f *fleet) print(text func(*display.Text)) string {
	var printed bytes.Buffer
	out := display.Output{Out: &printed, Format: display.TextFormat, Clock: humanize.Clock{Now: time.Now()}, Now: time.Now}
	require.NoError(f.t, out.Print(nil, text))
	f.t.Log("\n", printed.String())
	return printed.String()
}
