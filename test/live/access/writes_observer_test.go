//go:build e2e && unix

package access

import (
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/realkafka"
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

	mu    sync.Mutex
	pages []page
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
	webhook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { o.receive(t, r.Body) }))
	t.Cleanup(webhook.Close)
	t.Setenv("KRAFTSIDE_NOTIFY_WEBHOOK_URL", webhook.URL)
	store := filepath.Join(logDir, name+"-store")
	switch name {
	case sidecars:
		ports, err := realkafka.FreePorts(1)
		require.NoError(t, err)
		for _, id := range w.BrokerIDs() {
			o.sidecar = startSidecar(t, "--node-id", fmt.Sprint(id), "--store.dir", fmt.Sprint(store, id), "--kafka.bootstrap", w.Address(id),
				"--metadata.dir", w.LogDir(id), "--broker-log.files", w.ServerLog(id),
				"--http.listen", fmt.Sprintf("127.0.0.%d:%d", id, ports[0]), "--peers.address", fmt.Sprintf("127.0.0.{id}:%d", ports[0]))
		}
	case full:
		o.sidecar = startSidecar(t, append(w.connection(name), "--store.dir", store, "--bootstrap-controller", w.SecuredControllerBootstrap()[0])...)
	default:
		o.sidecar = startSidecar(t, append(w.connection(name), "--store.dir", store)...)
	}
	if status := o.awaitReady(t); name == offsetsTopic || name == polling {
		require.Equal(t, name, status.Access.Level)
	}
	address, err := o.Address()
	require.NoError(t, err)
	t.Logf("%s: http://%s", name, address)
	return o
}

func (o *observer) receive(t *testing.T, r io.Reader) {
	body, err := io.ReadAll(r)
	assert.NoError(t, err)
	p := page{at: time.Now()}
	assert.NoError(t, json.Unmarshal(body, &p))
	o.log.Printf("PAGE %s", body)
	if p.Kind == machineKind {
		return
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.pages = append(o.pages, p)
}

// received returns the messages with a status that name a case's topics. The empty name matches all messages.
func (o *observer) received(status, name string) []page {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(o.pages), func(p page) bool {
		return p.Status != status || !strings.Contains(p.Topic+" "+p.Summary, name)
	})
}

// poll records the observer's current findings.
func (o *observer) poll(t *testing.T) {
	address, err := o.Address()
	require.NoError(t, err)
	response, err := http.Get("http://" + address + "/v1/status")
	require.NoError(t, err)
	defer response.Body.Close()
	var status api.Status
	require.NoError(t, json.NewDecoder(response.Body).Decode(&status))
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
		out, err := o.text(t, strings.Fields(command)...)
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
	if f.Answer != nil {
		parts = append(parts, f.Answer.Why)
	}
	return strings.Join(parts, " | ")
}

// concerns reports whether a finding is about one of a case's topics.
func concerns(f api.Finding, c *writeCase) bool {
	return strings.Contains(fmt.Sprint(f.Subject, f.Summary), c.name+"-")
}
