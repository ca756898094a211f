package ask

import (
	"context"
	"encoding/json"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/whatif"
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
	if l.safety == nil {
		return nil, cli.Errorf(cli.Failed, "invalid response: the prediction has no verdict")
	}
	return &api.Whatif[api.Prediction]{
		Safety: l.safety, Copying: l.copying, Groups: l.items, Examined: l.examined, Harm: l.harm, DeletedTopics: l.deleted,
		Completeness: l.Completeness,
	}, nil
}

func predictedName(p *api.Prediction) string { return p.Group }

// newerPrediction returns the more recent of two predictions for a group.
func newerPrediction(a, b *api.Prediction) api.Prediction {
	if b.ReadAt.After(a.ReadAt) {
		return *b
	}
	return *a
}
