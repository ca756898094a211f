package command

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/answer"
	"github.com/kraftside/kraftside/web/api"
)

func TestExitCodeFollowsTheVerdict(t *testing.T) {
	c := threeBrokers(t)
	const grow, restart = "whatif --add-partitions orders=2 --server $1", "whatif --restart-broker 1 --server $1"
	assert.Regexp(t, `^SAFE `, c.expect(cli.OK, grow), "the groups rebalance")
	assert.Regexp(t, `^SAFE `, c.expect(cli.OK, grow+" --check"))
	assert.Regexp(t, `^SAFE `, c.expect(cli.OK, grow+" --wait 1m"))
	assert.Regexp(t, `^UNKNOWN `, c.expect(cli.Incomplete, restart+" --check"), "the voters are not known")
	c.expect(cli.Incomplete, restart)
	c.expect(cli.Incomplete, restart+" --wait 0s")
	assert.Regexp(t, `^UNKNOWN `, c.expect(cli.Incomplete, "status --check --server $1"), "the lag is not measured")

	c.killBroker3()
	assert.Regexp(t, `^UNSAFE `, c.expect(cli.Found, restart+" --check"))
	c.expect(cli.Found, restart)
	c.expect(cli.Found, "status --check --server $1")
	c.expect(cli.OK, "status --server $1")
}

func TestWaitEndsOnceARestartStaysSafe(t *testing.T) {
	// Each word is the result of one prediction, and the last one repeats.
	for results, want := range map[string]struct {
		code  cli.Code
		after time.Duration
	}{
		"safe":                       {cli.OK, 12 * time.Second},
		"unsafe failed unknown safe": {cli.OK, 21 * time.Second},
		"safe safe safe unsafe safe": {cli.OK, 24 * time.Second},
		"safe unsafe":                {cli.Found, time.Minute},
		"unknown":                    {cli.Incomplete, time.Minute},
		"failed":                     {cli.Failed, time.Minute},
		"missing":                    {cli.NotFound, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			left, began := strings.Fields(results), time.Now()
			var log strings.Builder
			waiter := safetyWaiter{limit: time.Minute, mustSettle: true, log: &log, predict: func(context.Context) (*answer.Whatif, error) {
				result := left[0]
				left = left[min(1, len(left)-1):]
				codes := map[string]cli.Code{"failed": cli.Failed, "missing": cli.NotFound}
				if code, isError := codes[result]; isError {
					return nil, cli.Errorf(code, "%s", result)
				}
				return &answer.Whatif{Safety: &api.Safety{Verdict: result, Reason: result}}, nil
			}}
			w, err := waiter.await(t.Context())
			if err == nil {
				err = w.Checked()
			}
			assert.Equal(t, want.code, cli.ExitCode(err), results)
			assert.Equal(t, want.after, time.Since(began), results)
			assert.LessOrEqual(t, strings.Count(log.String(), "\n"), 3, "each reason is printed once")
		})
	}
}
