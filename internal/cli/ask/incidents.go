package ask

import (
	"context"
	"net/url"
	"time"

	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/web/api"
)

// Incidents selects incidents. The zero value selects the incidents of all groups.
type Incidents struct {
	Since       time.Time // only the incidents that were open at or after this time
	Group       *string   // only this group's incidents; a group ID can be empty
	AllSubjects bool      // also the incidents of brokers and the cluster, unless Group is set
	Critical    bool      // only the incidents that became critical
	Ended       bool      // only the incidents that have ended
}

func (which Incidents) query() url.Values {
	q := url.Values{}
	if !which.Since.IsZero() {
		q.Set("since", which.Since.UTC().Format(time.RFC3339Nano))
	}
	if which.Group != nil {
		q.Set("group", *which.Group)
	}
	if which.AllSubjects {
		q.Set("subjects", "all")
	}
	if which.Critical {
		q.Set("severity", "critical")
	}
	if which.Ended {
		q.Set("ended", "true")
	}
	return q
}

// IncidentList returns the selected incidents, newest first, and what is missing from them.
func (c *Client) IncidentList(ctx context.Context, which Incidents) (*api.IncidentList, error) {
	l, err := fetch(ctx, c, "/incidents", which.query(), nil, merge.CompareIncidents, func(a, b *api.Incident) api.Incident {
		return merge.Incidents([]api.Incident{*a, *b})[0]
	})
	if err != nil {
		return nil, err
	}
	return &api.IncidentList{Incidents: merge.Incidents(l.items), Completeness: l.Completeness}, nil
}

// Incidents returns the selected incidents, newest first. They supplement another result, which reports any missing
// sidecars.
func (c *Client) Incidents(ctx context.Context, which Incidents) ([]api.Incident, error) {
	lists, _, err := split(each(ctx, c, func(ctx context.Context, s *server) ([]api.Incident, error) {
		l, err := pages(ctx, c, s, "/incidents", which.query(), nil, merge.CompareIncidents)
		if err != nil {
			return nil, err
		}
		return l.items, nil
	}))
	// Records of one incident can come from several servers, and from several pages.
	return merge.Incidents(lists...), err
}
