package command

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

type uiResponse struct {
	status int
	body   string
}

func requestUI(t *testing.T, method, url, secret, body string) uiResponse {
	r, err := http.NewRequest(method, url, strings.NewReader(body))
	require.NoError(t, err)
	r.Header.Set("Authorization", "Bearer "+secret)
	response, err := http.DefaultClient.Do(r)
	require.NoError(t, err)
	defer response.Body.Close()
	received, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	return uiResponse{response.StatusCode, string(received)}
}

func TestUIRequiresItsToken(t *testing.T) {
	token := newUIToken()
	data := http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})
	for page, paths := range map[http.Handler][]string{
		ownPage("/", data, token): {"/v1/groups", "/v1/groups/page.js", "/metrics", "/readyz"},
		clustersPage(nil, token):  {overviewPath + "/v1/targets"},
	} {
		server := httptest.NewServer(page)
		defer server.Close()
		assert.Equal(t, http.StatusOK, requestUI(t, "GET", server.URL, "", "").status, "the static files are public")
		for _, path := range paths {
			for secret, want := range map[string]int{"": 401, "guess": 401, string(token): 200} {
				assert.Equal(t, want, requestUI(t, "GET", server.URL+path, secret, "").status, path)
			}
		}
	}
}

func TestUITicketExpires(t *testing.T) {
	for wait, want := range map[time.Duration]int{30 * time.Second: http.StatusOK, 2 * time.Minute: http.StatusUnauthorized} {
		now := time.Now()
		local := newLocalRoutes(newUIToken(), nil, nil, nil, func() time.Time { return now })
		now = now.Add(wait)
		server := httptest.NewServer(local.mount(http.NotFoundHandler()))
		defer server.Close()
		exchange := func(secret string) int { return requestUI(t, "POST", server.URL+localPath+"token", secret, "").status }
		assert.Equal(t, want, exchange(local.ticket), wait)
		assert.Equal(t, http.StatusOK, exchange(string(local.token)), "the printed token does not expire")
	}
}
