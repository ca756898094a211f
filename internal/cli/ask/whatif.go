package ask

import (
	"context"
	"encoding/json"

	"github.com/kraftside/kraftside/internal/answer/convert"
	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/whatif"
	"github.com/kraftside/kraftside/internal/whatif/safety"
	"github.com/kraftside/kraftside/web/api"
)

// Whatif predicts the effect of changes on each group, and returns the predictions sorted by group ID. The result's
// Next field is not set. The error's exit code is NotFound if a change refers to something that does not exist, and
// BadUsage if a change is invalid.
func (c *Client) Whatif(ctx context.Context, changes []whatif.Change) (*api.Whatif[api.Prediction], error) {
	body, err := json.Marshal(changes)
	if err != nil {
		return nil, cli.Errorf(cli.BadUsage, "encode the plan: %w", err)
	}
	l, err := fetch(ctx, c, "/whatif", nil, body, by(predictedName), newerPrediction)
	if err != nil {
		return nil, err
	}
	deleted := merge.DeletedTopics(convert.DeletedTopics(changes), l.deleted)
	out := &api.Whatif[api.Prediction]{
		Safety: l.safety, Copying: l.copying, Groups: l.items, Examined: l.examined, Harm: l.harm, DeletedTopics: deleted,
		Completeness: l.Completeness,
	}
	if out.Safety == nil {
		out.Safety = decideForOldSidecars(changes, out)
	}
	return out, nil
}

// decideForOldSidecars returns a verdict that can be unsafe or unknown, but not safe.
func decideForOldSidecars(changes []whatif.Change, w *api.Whatif[api.Prediction]) *api.Safety {
	facts := safety.Facts{
		Changes: changes, Harm: w.Harm, Completeness: w.Completeness, Deleted: w.DeletedTopics, Examined: w.Examined, HasOldSidecar: true,
	}
	for i := range w.Groups {
		if found, isStopped := safety.Stopped(&w.Groups[i]); isStopped {
			facts.Checked = append(facts.Checked, found)
		}
	}
	return safety.Decide(&facts)
}

func predictedName(p *api.Prediction) string { return p.Group }

// newerPrediction returns the more recent of two predictions for a group.
func newerPrediction(a, b *api.Prediction) api.Prediction {
	if b.ReadAt.After(a.ReadAt) {
		return *b
	}
	return *a
}
