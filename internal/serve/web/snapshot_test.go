package web

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/platform/rowvalue"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

func TestSnapshot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, token := newScenario(t), writeTokenFile(t)
		for id := kafka.NodeID(1); id <= 2; id++ {
			c := s.add(id, pipeline.Options{Scope: pipeline.Local}, func(o *Options) {
				o.Access = Access{TokenFile: token}
				o.AlertClaims, o.AlertRecords = func() []byte { return []byte("[1]") }, func() []byte { return []byte("[2]") }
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

		_, err = s.sidecars[1].server.AskPeerForTraffic(t.Context(), 2, []byte("junk"))
		require.ErrorContains(t, err, "status 400: malformed")

		local, _ := localRequest("/v1/snapshot?claims&records")
		var got snapshot
		require.NoError(t, rowvalue.Decode(serveChecked(t, s.sidecars[1].server, local).Body.Bytes(), &got))
		require.Equal(t, snapshot{claimsSection: []byte("[1]"), recordsSection: []byte("[2]")}, got)
		remote := httptest.NewRequest(http.MethodGet, "/v1/snapshot?claims", nil)
		require.Equal(t, http.StatusUnauthorized, serveChecked(t, s.sidecars[1].server, remote).Code)
	})
}
