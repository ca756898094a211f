//go:build unix

package launch

import (
	"fmt"
	"io"
	"net/http"
	"os/exec"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/await"
)

// Server starts an HTTP server with the given log file, and waits until readyURL responds with status 200. It fails the
// test if the server exits before that, and kills the server when the test ends.
func Server(t testing.TB, cmd *exec.Cmd, log, readyURL string) *Process {
	t.Helper()
	p, err := Start(cmd, log)
	require.NoError(t, err)
	t.Cleanup(p.Close)
	await.Until(t, cmd.Path+" is ready; see "+log, func() error {
		select {
		case <-p.exited:
			t.Fatalf("%s exited: %v\n%s", cmd.Path, p.err, p.Log())
		default:
		}
		_, err := Get(readyURL)
		return err
	})
	return p
}

// Get returns the body of a response with status 200. It waits for at most 15 s.
func Get(url string) ([]byte, error) {
	resp, err := (&http.Client{Timeout: 15 * time.Second}).Get(url)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err == nil && resp.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s", resp.Status, body)
	}
	return body, err
}
