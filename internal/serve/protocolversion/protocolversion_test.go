package protocolversion

import (
	"net/http"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCheck(t *testing.T) {
	for name, c := range map[string]struct {
		status        int
		header, value string
		want          string // empty if the response is accepted
	}{
		"the same version":       {http.StatusOK, Header, strconv.Itoa(Current), ""},
		"a later version":        {http.StatusOK, Header, strconv.Itoa(Current + 1), "runs a newer"},
		"its refusal":            {http.StatusConflict, Header, strconv.Itoa(Current + 1), "runs a newer"},
		"0.6.0":                  {http.StatusOK, "Kraftside-Cluster", "c", "runs an older"},
		"a route that it lacks":  {http.StatusNotFound, "Content-Type", "application/json", "0.6.0 or earlier"},
		"another server":         {http.StatusOK, "Content-Type", "text/html", "is not kraftside"},
		"an invalid version":     {http.StatusOK, Header, "one", "is not kraftside"},
		"another server's error": {http.StatusNotFound, "Content-Type", "text/html", ""},
		"a proxy's error":        {http.StatusBadGateway, "Content-Type", "application/json", ""},
	} {
		err := Check(&http.Response{StatusCode: c.status, Header: http.Header{c.header: {c.value}}})
		if c.want == "" {
			require.NoError(t, err, name)
		} else {
			require.ErrorContains(t, err, c.want, name)
		}
	}
}
