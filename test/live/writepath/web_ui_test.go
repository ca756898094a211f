//go:build e2e && linux

package writepath

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/playwright"
	"github.com/kraftside/kraftside/web/api"
)

// TestSlowDiskInWebUI opens a healthy broker's web UI while another broker's disk is slow, and saves its pages in bin/gallery. With HOLD
// set to a duration, it then keeps the fault for that long.
func TestSlowDiskInWebUI(t *testing.T) {
	w := startWorld(t)
	w.createTopic(t, "orders", 6, 3, nil)
	w.produce(t, load{topic: "orders", perSecond: 50, size: 1000})
	w.awaitCalm(t)
	time.Sleep(6 * time.Minute) // the signals learn their usual values
	defer slowDownSyncedWrites(t, w)()
	time.Sleep(2 * time.Minute) // a warning becomes an incident
	sidecar := w.observers[withDirs]
	await.Until(t, "the slow disk is reported", func() error {
		all, err := problems(sidecar)
		if err == nil && !slices.ContainsFunc(all, func(f api.Finding) bool { return strings.Contains(f.Evidence, "disk is slow") }) {
			err = fmt.Errorf("the findings are %v", all)
		}
		return err
	})
	url := "http://" + sidecar.Address + "/"
	fmt.Println("The web UI is at", url)
	if hold := os.Getenv("HOLD"); hold != "" {
		length, err := time.ParseDuration(hold)
		require.NoError(t, err)
		defer time.Sleep(length)
	}
	playwright.Play(t, "slow-disk", url, nil)
}
