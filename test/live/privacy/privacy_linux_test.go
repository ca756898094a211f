package privacy

import (
	"context"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"io"
	"net"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/launch"
)

// Each check that a secret is absent follows one that an authorized client reads a group in the same way.
func TestNothingIsReadable(t *testing.T) {
	f := startFleet(t)
	await.Until(t, "the first sidecar reports the groups of both", func() error {
		if out := f.output(root, "groups", "--server", f.http[0]); !strings.Contains(out, f.groups[0]) || !strings.Contains(out, f.groups[1]) {
			return fmt.Errorf("got %s", out)
		}
		return nil
	})
	t.Run("another user", f.checkCommands)
	t.Run("proxy to HTTP", f.checkHTTPProxy)
	t.Run("proxy to the Admin API", f.checkAdminProxy)
	t.Run("another user's web UI", f.checkUI)
	t.Run("slow clients", f.checkSlowClients)
	t.Run("capture", f.checkCapture)
}

func assertNoSecrets(t *testing.T, text string) {
	t.Helper()
	for _, secret := range []string{groupPrefix, token, hex.EncodeToString([]byte(token)), base64.RawStdEncoding.EncodeToString([]byte(token[:30]))} {
		assert.False(t, strings.Contains(text, secret), "%s is readable", secret)
	}
}

// get returns the status line and the body of a response. bearer may be empty.
func get(t *testing.T, url, bearer string) string {
	r, err := http.NewRequest(http.MethodGet, url, nil)
	require.NoError(t, err)
	if bearer != "" {
		r.Header.Set("Authorization", "Bearer "+bearer)
	}
	response, err := http.DefaultClient.Do(r)
	require.NoError(t, err)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	return response.Status + "\n" + string(body)
}

func (f *fleet) checkCommands(t *testing.T) {
	for _, authorized := range []user{root, service, operator} {
		assert.Contains(t, f.output(authorized, "groups", "--server", f.http[0]), f.groups[1], "UID %d", authorized.uid)
	}
	for _, command := range []string{"groups", "status", "incidents", "history"} {
		out := f.output(stranger, command, "--server", f.http[0])
		assert.Contains(t, out, "you may not read /etc/kraftside/token; join that file's group", command)
		assertNoSecrets(t, out)
	}
}

var dataPaths = []string{"/v1/groups", "/v1/groups?local=true", "/v1/summaries", "/v1/status", "/v1/rebalances", "/v1/snapshot?claims"}

func (f *fleet) checkHTTPProxy(t *testing.T) {
	for _, trusted := range []user{root, service} { // kubectl port-forward connects as root
		assert.Contains(t, get(t, "http://"+f.proxy(trusted, f.http[0])+"/v1/groups", ""), f.groups[0], "UID %d", trusted.uid)
	}
	mesh := "http://" + f.proxy(stranger, f.http[0])
	assert.Contains(t, get(t, mesh+"/v1/groups", token), f.groups[0])
	for _, path := range append(dataPaths, "/v1/events") {
		response := get(t, mesh+path, "")
		assert.Regexp(t, `(?s)^401.*runs as UID 61003`, response, path)
		assertNoSecrets(t, response)
	}
	for _, path := range []string{"/healthz", "/metrics", "/"} {
		assert.Regexp(t, "^200", get(t, mesh+path, ""), path)
	}
}

func (f *fleet) checkAdminProxy(t *testing.T) {
	// listGroups returns the traffic of a ListGroups request through a proxy.
	listGroups := func(as user) func() (string, error) {
		traffic := new(capture)
		client, err := kgo.NewClient(kgo.SeedBrokers(traffic.tap(t, f.proxy(as, f.admin[0]))))
		require.NoError(t, err)
		t.Cleanup(client.Close)
		return func() (string, error) {
			_, err := client.SeedBrokers()[0].Request(await.Context(t), kmsg.NewPtrListGroupsRequest())
			return traffic.String(), err
		}
	}
	for _, trusted := range []user{root, service} {
		list := listGroups(trusted)
		await.True(t, "a trusted user lists the groups", func() bool {
			traffic, err := list()
			return err == nil && strings.Contains(traffic, f.groups[0])
		})
	}
	traffic, err := listGroups(stranger)()
	assert.Error(t, err)
	assert.NotErrorIs(t, err, context.DeadlineExceeded)
	assertNoSecrets(t, traffic)
}

func (f *fleet) checkUI(t *testing.T) {
	ui := launch.ForTest(t, f.command(operator, "ui", "--server", f.http[0], "--port", "0", "--no-browser"))
	var printed []string
	await.True(t, "the URL is printed", func() bool {
		printed = regexp.MustCompile(`http://(\S+)/#/\?token=(\w+) `).FindStringSubmatch(ui.Log())
		return printed != nil
	})
	assert.Contains(t, get(t, "http://"+printed[1]+"/v1/groups", printed[2]), f.groups[1])
	for _, address := range []string{printed[1], f.proxy(stranger, printed[1])} {
		for _, path := range append(dataPaths, "/v1/events", "/metrics") {
			response := get(t, "http://"+address+path, "")
			assert.Regexp(t, "^401", response, path)
			assertNoSecrets(t, response)
		}
	}
}

func (f *fleet) checkSlowClients(t *testing.T) {
	for range 20 {
		conn, err := net.Dial("tcp", f.http[0])
		require.NoError(t, err)
		defer conn.Close()
		// The server says Continue once the request has a slot, and then waits for a body that never comes.
		_, err = io.WriteString(conn, "POST /v1/whatif HTTP/1.1\r\nHost: localhost\r\nExpect: 100-continue\r\nContent-Length: 100\r\n\r\n")
		require.NoError(t, err)
		_, err = conn.Read(make([]byte, 1))
		require.NoError(t, err)
	}
	begin := time.Now()
	assert.Regexp(t, "^200", get(t, "http://"+f.http[0]+"/v1/status", ""))
	t.Logf("the status took %v", time.Since(begin))
}

func (f *fleet) checkCapture(t *testing.T) {
	for id, address := range f.http {
		assert.Contains(t, get(t, "http://"+address+"/v1/groups/"+f.groups[1-id], ""), `"group":"`+f.groups[1-id])
	}
	traffic := f.peerTraffic.String()
	t.Logf("the sidecars exchanged %d bytes", len(traffic))
	require.NotEmpty(t, traffic)
	assertNoSecrets(t, traffic)
	assert.False(t, strings.Contains(traffic, "HTTP/1.1"), "some traffic is not encrypted")

	var command capture
	assert.Contains(t, f.output(operator, "groups", "--server", command.tap(t, f.proxy(stranger, f.http[0]))), f.groups[0])
	assertNoSecrets(t, command.String())
}
