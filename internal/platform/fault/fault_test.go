package fault

import (
	"bytes"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/platform/pause"
)

func bug() { panic(injected("bug")) }

func TestSecondPanicQuarantines(t *testing.T) {
	var log bytes.Buffer
	g := NewGuard(slog.New(slog.NewTextHandler(&log, nil)))
	billing, other := Subject{Component: Lag, Name: "billing"}, Subject{Component: Lag, Name: "other"}
	require.EqualError(t, g.Run(billing, bug), "internal error in lag tracking for one group")
	require.Contains(t, log.String(), `(group \"billing\"): \"bug\"`)
	require.Contains(t, log.String(), "fault.bug(", "the stack names the function that panicked")
	require.NoError(t, g.Run(billing, func() {}))
	require.Error(t, g.Run(billing, bug))
	require.Error(t, g.Run(billing, func() { t.Error("a quarantined subject ran") }))
	require.NoError(t, g.Run(other, func() {}))
	require.EqualValues(t, 2, g.Total(Lag))
}

func TestCallThatOutlastsTheQuarantineIsNotLogged(t *testing.T) {
	var log bytes.Buffer
	g, s := NewGuard(slog.New(slog.NewTextHandler(&log, nil))), Subject{Component: Health}
	require.Error(t, g.Run(s, func() {
		require.False(t, g.Retry(s, bug))
		bug()
	}))
	require.Equal(t, 2, bytes.Count(log.Bytes(), []byte("recovered from a panic")))
	require.EqualValues(t, 3, g.Total(Health))
}

func TestOnlyQuarantineOutlastsTheWindow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := NewGuard(slog.New(slog.DiscardHandler))
		rare, repeated := Subject{Component: Health}, Subject{Component: Export}
		for _, s := range []Subject{rare, repeated, repeated} {
			require.Error(t, g.Run(s, bug))
		}
		require.Len(t, g.Incidents(), 2)
		require.NoError(t, pause.For(t.Context(), time.Hour))
		require.Len(t, g.Incidents(), 1)
		require.Error(t, g.Run(rare, bug))
		require.NoError(t, g.Quarantined(rare))
		require.Error(t, g.Quarantined(repeated))
	})
}

func TestRequestsAreNeverQuarantined(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log bytes.Buffer
		g := NewGuard(slog.New(slog.NewTextHandler(&log, nil)))
		s := Subject{Component: Request, Name: "an HTTP request"}
		for range 100 {
			require.Error(t, g.Run(s, bug))
		}
		require.NoError(t, g.Run(s, func() {}))
		require.Equal(t, 1, strings.Count(log.String(), "recovered from a panic"))
		require.EqualValues(t, 100, g.Total(Request))
	})
}

func TestWidespreadPanicsQuarantineTheComponent(t *testing.T) {
	g := NewGuard(slog.New(slog.DiscardHandler))
	for n := range 1000 {
		require.Error(t, g.Run(Subject{Component: Lag, Name: fmt.Sprint(n)}, bug))
	}
	require.Len(t, g.Incidents(), maxSubjects+1)
	require.Error(t, g.Quarantined(Subject{Component: Lag}))
}

func TestInnermostBlameWins(t *testing.T) {
	p := Catch(func() {
		defer Blame(func() (Subject, string) { return Subject{Component: Metadata}, "offset 7" })
		var relay Relay
		var workers sync.WaitGroup
		workers.Go(func() {
			defer relay.Recover()
			defer Blame(func() (Subject, string) { return InGroup(3, "a\nb", 42) })
			bug()
		})
		workers.Wait()
		relay.Repanic()
	})
	require.EqualError(t, p, `internal error in the analysis of __consumer_offsets partition 3 (group "a\nb", offset 42): "bug"`)
	require.Contains(t, string(p.Stack), "fault.bug(")
}

func TestNilGuardRecoversNothing(t *testing.T) {
	require.Panics(t, func() { _ = (*Guard)(nil).Run(Subject{Component: Health}, bug) })
}

func TestUninjectedPanicFailsTheTestBinary(t *testing.T) {
	if os.Getenv("FAULT_CHILD") != "" {
		_ = Catch(func() { panic("a real bug") })
		return
	}
	child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
	child.Env = append(os.Environ(), "FAULT_CHILD=1")
	out, err := child.CombinedOutput()
	require.EqualError(t, err, "exit status 2")
	require.Contains(t, string(out), "a real bug")
}
