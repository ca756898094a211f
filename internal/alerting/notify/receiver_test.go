package notify

import (
	"encoding/pem"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/config"
)

func write(t *testing.T, content string) string {
	path := filepath.Join(t.TempDir(), "file")
	require.NoError(t, os.WriteFile(path, []byte(content), 0o600))
	return path
}

func serve(t *testing.T, h http.HandlerFunc) *httptest.Server {
	s := httptest.NewServer(h)
	t.Cleanup(s.Close)
	return s
}

func TestFilesAndReplicas(t *testing.T) {
	requests := make(chan string, 2)
	accepts := serve(t, func(_ http.ResponseWriter, r *http.Request) {
		requests <- r.Method + " " + r.URL.Path + " " + r.Header.Get("Authorization") + " " + r.Header.Get("Content-Type")
	})
	fails := serve(t, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadGateway) })
	c := config.Default()
	c.Notify.Alertmanager = config.Receiver{
		URLFile:   write(t, "\uFEFF"+accepts.URL+"/prefix/\r\n"+fails.URL+", "+accepts.URL+"/prefix/api/v2/alerts\r\n\r\n"),
		TokenFile: write(t, "token\r\n"),
	}
	require.Equal(t, []Result{
		{Output: "alertmanager (URL 1)"}, {"alertmanager (URL 2)", "the receiver responded with status 502 Bad Gateway"},
		{Output: "alertmanager (URL 3)"},
	}, SendSample(t.Context(), c, "1"))
	for range 2 {
		require.Equal(t, "POST /prefix/api/v2/alerts Bearer token application/json", <-requests)
	}
}

func TestErrorsNameTheCauseButNoSecret(t *testing.T) {
	const path = "/services/secret_path"
	closed := serve(t, nil)
	closed.Close()
	secured := httptest.NewUnstartedServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	secured.Config.ErrorLog = log.New(io.Discard, "", 0)
	secured.StartTLS()
	defer secured.Close()
	rejects := func(body string) string {
		return serve(t, func(w http.ResponseWriter, _ *http.Request) { http.Error(w, body, http.StatusNotFound) }).URL
	}
	redirects := serve(t, func(w http.ResponseWriter, r *http.Request) { http.Redirect(w, r, path, http.StatusFound) })
	for url, want := range map[string]string{
		closed.URL + path:             "cannot reach the receiver: connection refused",
		secured.URL + path:            "the receiver's certificate is signed by an unknown CA; set notify.ca-file",
		rejects("no_service") + path:  "the receiver responded with status 404 Not Found (no_service)",
		rejects("secret_path") + path: "the receiver responded with status 404 Not Found",
		rejects("no "+path) + path:    "the receiver responded with status 404 Not Found",
		redirects.URL + path:          "the receiver responded with status 302 Found; redirects are not followed, so configure the final URL",
		"url=" + closed.URL + path:    "FILE is invalid; expected a URL that starts with http:// or https://, and nothing else",
		closed.URL + " " + closed.URL: "FILE contains several URLs; expected one",
		"\n":                          "FILE is empty; expected a URL",

		strings.Replace(redirects.URL, "http", "https", 1) + path: "the receiver does not use TLS, but its URL starts with https://",
	} {
		c := config.Default()
		c.Notify.Webhook.URLFile = write(t, url)
		want = strings.Replace(want, "FILE", c.Notify.Webhook.URLFile, 1)
		require.Equal(t, []Result{{webhook, want}}, SendSample(t.Context(), c, "1"))
	}

	c := config.Default()
	c.Notify.Webhook.URL = config.Secret(secured.URL)
	c.Notify.CAFile = write(t, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: secured.Certificate().Raw})))
	require.Equal(t, []Result{{Output: webhook}}, SendSample(t.Context(), c, "1"))
	c.Notify.Webhook.Token = "Bearer secret"
	require.Equal(t, []Result{{webhook, "the token is invalid; expected one bearer token, without spaces"}},
		SendSample(t.Context(), c, "1"))
}

func TestUIURL(t *testing.T) {
	c := config.Default()
	require.Equal(t, "http://localhost:9464/", UIURL(c))
	c.HTTP.Listen, c.HTTP.TLS.CertFile = "[fd00::1]:443", "cert.pem"
	require.Equal(t, "https://[fd00::1]:443/", UIURL(c))
	c.Notify.UIURL = "https://tools.example/kraftside"
	require.Equal(t, "https://tools.example/kraftside/", UIURL(c))
}
