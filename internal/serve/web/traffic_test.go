package web

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

func TestTrafficRoute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, token := newScenario(t), writeTokenFile(t)
		for id := kafka.NodeID(1); id <= 2; id++ {
			c := s.add(id, pipeline.Options{Scope: pipeline.Local}, func(o *Options) {
				o.Access = Access{TokenFile: token}
				o.Traffic = func(_ context.Context, request []byte) ([]byte, error) {
					if len(request) > 1 {
						return nil, errors.New("malformed")
					}
					return []byte{byte(id)}, nil
				}
			})
			c.Metadata(brokers(2)...)
		}
		response, err := s.sidecars[1].server.AskPeerForTraffic(t.Context(), 2, []byte("\xa0"))
		require.NoError(t, err)
		require.Equal(t, []byte{2}, response)
		_, err = s.sidecars[1].server.AskPeerForTraffic(t.Context(), 7, []byte("\xa0"))
		require.ErrorIs(t, err, errNoBroker)

		require.Equal(t, http.StatusBadRequest, s.sidecars[1].post("/v1/traffic", "junk").StatusCode)
		remote := httptest.NewRequest(http.MethodPost, "/v1/traffic", strings.NewReader("\xa0"))
		require.Equal(t, http.StatusUnauthorized, serveChecked(t, s.sidecars[1].server, remote).Code)
	})
}
