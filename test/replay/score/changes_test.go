package score

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

const smallBoard = `2 SCENARIOS      full  polling
true of likely   6/7   4/4

1 SCENARIOS WITH BROKER LOGS  full  brokerLog
pages                         1     2

SCENARIO  full       polling
hung      right 35s  silent

TIME TO PAGE  DEADLINE  full  polling
hung          240s      130s  none

SCENARIO  ERROR        MODES
hung      missed page  polling oneShot
`

func TestChanges(t *testing.T) {
	for _, c := range []struct{ old, new, mode, want string }{
		{"right 35s", "right 40s", "", ""},
		{"6/7", "8/9", "", ""},
		{"right 35s", "right 45s", "full", `SCENARIO: hung: full: "right 35s" -> "right 45s"`},
		{"6/7", "6/8", "full", `SCENARIOS: true of likely: full: "6/7" -> "6/8"`},
		{"2 SCENARIOS", "3 SCENARIOS", "full", `SCENARIOS: count: "2" -> "3"`},
		{"silent", "wrong", "polling", `SCENARIO: hung: polling: "silent" -> "wrong"`},
		{"1     2", "3     2", "brokerLog", `SCENARIOS WITH BROKER LOGS: pages: full: "1" -> "3"`},
		{"240s", "300s", "full", `TIME TO PAGE: hung: DEADLINE: "240s" -> "300s"`},
		{"polling oneShot", "polling", "oneShot", `hung: missed page: oneShot: "error" -> ""`},
		{"polling oneShot", "full polling oneShot", "full", `hung: missed page: full: "" -> "error"`},
	} {
		later := strings.Replace(smallBoard, c.old, c.new, 1)
		for _, mode := range Modes() {
			var got, want string
			for _, change := range Changes(smallBoard, later, []string{mode}) {
				got += change.String()
			}
			if mode == c.mode {
				want = c.want
			}
			assert.Equal(t, want, got, "%q replaced by %q, in mode %s", c.old, c.new, mode)
		}
	}
}
