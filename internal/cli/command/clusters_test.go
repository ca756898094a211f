package command

import (
	"bufio"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/test/harness/recorded"
)

func TestSeveralTargets(t *testing.T) {
	t.Setenv("HOME", t.TempDir())
	t.Setenv("XDG_CONFIG_HOME", "")
	release := make(chan struct{})
	hanging := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		<-release
		w.WriteHeader(http.StatusBadGateway)
	}))
	defer hanging.Close()
	runLine("target add dev --server " + hanging.URL)
	runLine("target add prod --server " + recorded.Serve(t, recorded.SixGroups))

	read, write := io.Pipe()
	code, lines := make(chan cli.Code), bufio.NewScanner(read)
	go func() {
		code <- run([]string{"status", "--all-targets", "--timeout", "5m"}, &display.Output{Out: write, Err: io.Discard, Now: time.Now})
	}()
	lines.Scan()
	assert.Regexp(t, `^prod +critical +group mailer: stalled`, lines.Text(), "it must not wait for dev")
	close(release)
	lines.Scan()
	assert.Regexp(t, `^dev +unreachable .*502`, lines.Text())
	assert.Equal(t, cli.Incomplete, <-code)

	assert.Regexp(t, `(?s)"prod".*"dev"`, runLine("status --target prod --target dev -o json").stdout)
	assert.Contains(t, runLine("status --target prod,dev --token-file x").stderr, "cannot be combined with several targets")
	assert.Contains(t, runLine("topics --target dev --target prod").stderr, "specify one --target")
	assert.Contains(t, runLine("target add lab --bootstrap-server b:9092 --command-config absent").stderr, "absent")
	assert.Contains(t, runLine("target add lab --bootstrap-server b:9092").stdout, "bootstrap server b:9092")
}

func TestRunOnATerminalNeedsItsPort(t *testing.T) {
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer taken.Close()
	address := taken.Addr().String()
	err = execute(t.Context(), []string{"run", "--bootstrap-server", address, "--http.listen", address, "--admin.listen="}, nil,
		&display.Output{Out: io.Discard, Err: io.Discard, Terminal: true})
	assert.ErrorContains(t, err, address+" is in use")
}
