package command

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/ask"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/nearest"
	"github.com/kraftside/kraftside/web/api"
)

// Group returns one group. Like Rebalances and Topic, it adds a "did you mean" hint to a NotFound error.

func (a *openSource) Group(ctx context.Context, id string) (*api.Group, error) {
	g, err := a.querier.Group(ctx, id)
	return g, a.suggest(ctx, err, groupNames, id)
}

func (a *openSource) Rebalances(ctx context.Context, group string, which ask.Rebalances) (*api.Rebalances, error) {
	r, err := a.querier.Rebalances(ctx, group, which)
	return r, a.suggest(ctx, err, groupNames, group)
}

func (a *openSource) Topic(ctx context.Context, name string) (*api.OneTopic, error) {
	t, err := a.querier.Topic(ctx, name)
	return t, a.suggest(ctx, err, topicNames, name)
}

// maxSimilar is the number of names that a hint lists.
const maxSimilar = 3

func (a *openSource) suggest(ctx context.Context, err error, kind names, name string) error {
	if err == nil || cli.ExitCode(err) != cli.NotFound {
		return err
	}
	all, _ := kind(ctx, a.querier, "") // on failure, return the original error without a hint
	similar := nearest.Several(name, all, maxSimilar)
	if similar == nil {
		return err
	}
	hinted := &cli.Error{Code: cli.NotFound, Err: fmt.Errorf("%w; did you mean %s?", err, humanize.Or(humanize.Names(similar)))}
	if original, ok := errors.AsType[*cli.Error](err); ok {
		hinted.Details = original.Details
	}
	return hinted
}

// checkTopic returns a NotFound error if the topic neither exists nor has any recorded changes. It is used when a
// topic's history is empty.
func (a *openSource) checkTopic(ctx context.Context, name string) error {
	_, err := a.Topic(ctx, name)
	if err == nil || cli.ExitCode(err) != cli.NotFound {
		return nil // the result already lists any sidecar that failed
	}
	if changes, other := a.Changes(ctx, time.Time{}, name); other == nil && len(changes.Changes) > 0 {
		return nil // the topic was deleted
	}
	return err
}

// groupID returns the ID of the group that the user typed, possibly with the escape sequences of kraftside's output. A
// group that literally has the typed name takes precedence.
func (a *openSource) groupID(ctx context.Context, typed string) string {
	others := humanize.Unescape(typed)
	if len(others) == 0 {
		return typed
	}
	for _, id := range slices.Insert(others, 0, typed) {
		if _, err := a.querier.Rebalances(ctx, id, ask.Rebalances{Epoch: -1, Last: 1}); err == nil {
			return id
		}
	}
	return typed // the command reports the error
}
