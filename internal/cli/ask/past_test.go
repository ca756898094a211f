package ask

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/facts/subject"
)

func TestEarlierReleaseCannotReportOnABroker(t *testing.T) {
	earlier := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/v1/report" {
			fmt.Fprint(w, `{"markdown":"# Incident report: all groups"}`)
			return
		}
		w.WriteHeader(http.StatusNotFound)
		fmt.Fprintf(w, `{"error":{"code":%q,"message":"no such route"}}`, codeNotFound)
	}))
	t.Cleanup(earlier.Close)
	c := newClient(t, Config{}, earlier)
	_, err := c.Report(t.Context(), Past{})
	require.NoError(t, err)
	_, err = c.Report(t.Context(), Past{Subject: subject.OfBroker(1)})
	require.ErrorContains(t, err, "reports only on groups")
}
