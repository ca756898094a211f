//go:build e2e && unix

package access

import (
	"encoding/json"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/test/harness/testbed"
	"github.com/kraftside/kraftside/web/api"
)

// sidecars is the name of the observer that consists of one sidecar per broker. The other observers are named after their level.
const sidecars = "sidecars"

// machineKind is a finding that does not count. The brokers share their volume with everything else on the machine, which can fill it.
const machineKind = "diskFilling"

// observer is one deployment of kraftside, and everything that it has reported.
type observer struct {
	*sidecar
	name string
	log  *log.Logger // receives findings, notifications and the output of commands

	// current holds the findings of the latest poll, and sightings the first appearance of each distinct finding.
	current   []api.Finding
	sightings []sighting

	pages *testbed.Inbox[page]
}

type sighting struct {
	api.Finding
	at time.Time
}

// page is a message at the webhook.
type page struct {
	ID, Kind, Status, Topic, Summary string
	at                               time.Time
}

func (w *world) startObserver(t *testing.T, name, logDir string) *observer {
	file, err := os.Create(filepath.Join(logDir, name+".txt"))
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, file.Close()) })
	o := &observer{name: name, log: log.New(file, "", log.Ltime|log.LUTC)}
	o.pages = testbed.NewInbox(t, func(_ string, body []byte) []page { return o.decodePage(t, body) })
	store := filepath.Join(logDir, name+"-store")
	switch name {
	case sidecars:
		peers := w.StartSidecars(t, logDir, func(id int32, s *testbed.Sidecar) {
			s.Store, s.Env = fmt.Sprint(store, id), []string{"KRAFTSIDE_NOTIFY_WEBHOOK_URL=" + o.pages.URL}
			s.Flags = append(s.Flags, "--metadata.dir", w.LogDir(id), "--broker-log.files", w.ServerLog(id))
		})
		o.sidecar = &sidecar{peers[slices.Max(w.BrokerIDs())]}
	case full:
		o.sidecar = startNotifying(t, o.pages.URL, append(w.connection(name), "--store.dir", store, "--bootstrap-controller", w.SecuredControllerBootstrap()[0])...)
	default:
		o.sidecar = startNotifying(t, o.pages.URL, append(w.connection(name), "--store.dir", store)...)
	}
	if status := o.awaitReady(t); name == offsetsTopic || name == polling {
		require.Equal(t, name, status.Access.Level)
	}
	t.Logf("%s: %s", name, o.URL())
	return o
}

func (o *observer) decodePage(t *testing.T, body []byte) []page {
	p := page{at: time.Now()}
	assert.NoError(t, json.Unmarshal(body, &p))
	o.log.Printf("PAGE %s", body)
	if p.Kind == machineKind {
		return nil
	}
	return []page{p}
}

// received returns the messages with a status that name a case's topics. The empty name matches all messages.
func (o *observer) received(status, name string) []page {
	return o.pages.Matching(func(p page) bool { return p.Status == status && strings.Contains(p.Topic+" "+p.Summary, name) })
}

// poll records the observer's current findings.
func (o *observer) poll(t *testing.T) {
	status, err := testbed.Query[api.Status](o.Sidecar, "/v1/status")
	require.NoError(t, err)
	status.Findings = slices.DeleteFunc(status.Findings, func(f api.Finding) bool { return f.Kind == machineKind })
	for _, f := range status.Findings {
		if !slices.ContainsFunc(o.current, func(old api.Finding) bool { return identity(old) == identity(f) }) {
			o.sightings = append(o.sightings, sighting{f, time.Now()})
			o.log.Printf("BEGIN %s: %s", identity(f), text(f))
		}
	}
	for _, old := range o.current {
		if !slices.ContainsFunc(status.Findings, func(f api.Finding) bool { return identity(old) == identity(f) }) {
			o.log.Printf("END %s", identity(old))
		}
	}
	o.current = status.Findings
}

// show logs the output of commands.
func (o *observer) show(t *testing.T, commands ...string) {
	for _, command := range commands {
		out, err := o.Text(t, strings.Fields(command)...)
		assert.NoError(t, err)
		o.log.Printf("$ kraftside %s\n%s", command, out)
	}
}

func identity(f api.Finding) string {
	return fmt.Sprint(f.Kind, " ", f.Subject, " ", f.Severity, " ", cause(f))
}

func cause(f api.Finding) string {
	if f.Differential == nil || f.Differential.Cause == nil {
		return "no cause"
	}
	return *f.Differential.Cause
}

func text(f api.Finding) string {
	parts := []string{f.Summary, f.Evidence, f.Remedy, f.Command}
	if f.Parts != nil {
		parts = append(parts, shortanswer.Parts(f.Parts).Reason(shortanswer.Ago(time.Now().UnixMilli())))
	}
	return strings.Join(parts, " | ")
}

// concerns reports whether a finding is about one of a case's topics.
func concerns(f api.Finding, c *writeCase) bool {
	return strings.Contains(fmt.Sprint(f.Subject, f.Summary), c.name+"-")
}
