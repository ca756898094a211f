package ask

import (
	"context"
	"net/url"
	"time"

	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/web/api"
)

// Diagnosis returns the diagnosis of a broker, a topic or the cluster, from the first server whose metadata is current, if any is. Its
// signals are from signalsAt, unless that is zero.
func (c *Client) Diagnosis(ctx context.Context, id subject.ID, signalsAt time.Time) (best *api.SubjectDiagnosis, err error) {
	if err := c.checkSameCluster(ctx); err != nil {
		return nil, err
	}
	q := url.Values{}
	q.Set(id.Parameter())
	if !signalsAt.IsZero() {
		q.Set("signalsAt", signalsAt.UTC().Format(time.RFC3339))
	}
	all, _, err := split(each(ctx, c, func(ctx context.Context, s *server) (*api.SubjectDiagnosis, error) {
		d := new(api.SubjectDiagnosis)
		_, err := c.get(ctx, s, "/diagnosis", q, d)
		return d, err
	}))
	for _, d := range all {
		if best == nil || len(d.NotCurrent) < len(best.NotCurrent) {
			best = d
		}
	}
	return best, err
}
