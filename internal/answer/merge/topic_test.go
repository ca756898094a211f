package merge

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/web/api"
)

func TestSubscriptionsAreJoined(t *testing.T) {
	s := api.Subscriptions{"orders": {"b", "d"}, "own": {"x"}}
	Subscriptions(s, api.Subscriptions{"orders": {"a", "d"}, "other": {"y"}})
	require.Equal(t, api.Subscriptions{"orders": {"a", "b", "d"}, "own": {"x"}, "other": {"y"}}, s)
}
