package kafkaclient

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestExpiring(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var cache expiring[int]
		down, requests, began := errors.New("down"), 0, time.Now()
		for _, step := range []struct {
			second         int
			issuer         error
			want, requests int // a want of 0 means an error
		}{
			{0, nil, 1, 1}, {79, nil, 1, 1},
			{80, nil, 2, 2},                      // refreshed early; expires at second 180
			{160, down, 2, 3}, {164, down, 2, 3}, // the valid credentials outlast the outage
			{176, down, 0, 4}, {180, nil, 0, 4}, {181, nil, 5, 5},
		} {
			time.Sleep(time.Until(began.Add(time.Duration(step.second) * time.Second)))
			got, err := cache.get(t.Context(), func(context.Context) (int, time.Time, error) {
				requests++
				return requests, time.Now().Add(100 * time.Second), step.issuer
			})
			require.Equal(t, []any{step.want, step.want == 0, step.requests}, []any{got, err != nil, requests}, step.second)
		}
	})
}
