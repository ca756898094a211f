//go:build !beside

package command

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/test/harness/leaks"
	"github.com/kraftside/kraftside/test/harness/recorded"
)

func TestUnmaskedSecretsAreQuotedOnlyOnRequest(t *testing.T) {
	server := " --server " + recorded.Serve(t, recorded.SixGroups)
	for i, text := range leaks.UnmaskedSecrets {
		// The output names the log's file, whose path has the test's name.
		t.Run(strconv.Itoa(i), func(t *testing.T) {
			log := repeatedLogFlag(t, "ERROR cannot store ("+text+")\njava.sql.SQLException: refused ("+text+")\n\tat shop.Ledger.store(Ledger.java:40)")
			got := startMCP(t, "mcp"+server+log)("explain", `{"group":"payments"}`)
			outputs := []string{got.Content[0].Text, string(got.StructuredContent)}
			for _, format := range []string{"wide", "json"} {
				outputs = append(outputs, runLine("explain payments --client-log-quotes=false -o "+format+server+log).stdout)
			}
			for _, output := range outputs {
				assert.Contains(t, output, "SQLException")
				assert.NotContains(t, output, "hunter2")
			}
		})
	}
}
