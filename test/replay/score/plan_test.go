package score

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/test/harness/simcluster"
)

func TestModesWithTheSameInputShareAPass(t *testing.T) {
	compared := []string{FullMode, "polling", restartsMode}
	for name, c := range map[string]struct {
		restarts []SidecarRestart
		scored   []string
		want     []string
	}{
		"plain": {
			scored: []string{FullMode, "polling", "oneShot", "brokerLog", "peers"},
			want:   []string{"full scored=true as=full", "polling scored=true as=polling", "oneShot scored=true as="},
		},
		"client logs": {
			scored: []string{ClientLogMode},
			want:   []string{"clientLog scored=true as=full", "polling scored=false as=polling"},
		},
		"sidecar restarts": {
			restarts: make([]SidecarRestart, 1),
			scored:   []string{FullMode, "polling"},
			want: []string{
				"full scored=false as=full", "polling scored=false as=polling", "full scored=true as=restarts", "polling scored=true as=",
			},
		},
	} {
		b := batch{recording: new(simcluster.Recording), manifest: Manifest{SidecarRestarts: c.restarts}}
		var passes []string
		for _, p := range b.plan(t, Selection{Scored: c.scored, Compared: compared}) {
			passes = append(passes, fmt.Sprintf("%s scored=%t as=%s", p.name, p.isScored, p.comparedAs))
		}
		assert.Equal(t, c.want, passes, name)
	}
}
