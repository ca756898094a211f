package ask

import (
	"context"
	"maps"
	"net/url"
	"time"

	"github.com/kraftside/kraftside/web/api"
)

// Incidents selects incidents. The zero value selects all of them.
type Incidents struct {
	Since    time.Time // only the incidents that were open at or after this time
	Group    *string   // only this group's incidents; a group ID can be empty
	Critical bool      // only the incidents that became critical
	Ended    bool      // only the incidents that have ended; earlier releases also return open ones
}

// Incidents returns the selected incidents, newest first. They supplement another result, which reports any missing
// sidecars.
func (c *Client) Incidents(ctx context.Context, which Incidents) ([]api.Incident, error) {
	q := url.Values{}
	if !which.Since.IsZero() {
		q.Set("since", which.Since.UTC().Format(time.RFC3339Nano))
	}
	if which.Group != nil {
		q.Set("group", *which.Group)
	}
	if which.Critical {
		q.Set("severity", "critical")
	}
	if which.Ended {
		q.Set("ended", "true")
	}
	lists, _, err := split(each(ctx, c, func(ctx context.Context, s *server) ([]api.Incident, error) {
		l, err := pages(ctx, c, s, "/incidents", maps.Clone(q), nil, api.CompareIncidents)
		switch {
		case isNotFound(err): // earlier releases lack the route, and record no incidents
			return nil, nil
		case err != nil:
			return nil, err
		}
		return l.items, nil
	}))
	// Records of one incident can come from several servers, and from several pages.
	return api.JoinIncidents(lists...), err
}
