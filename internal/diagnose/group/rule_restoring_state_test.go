package group

import (
	"testing"
	"time"
)

func TestRestoringState(t *testing.T) {
	move := func(process string, ago, changelog, stalled int64) func(*diagnosis) {
		return func(d *diagnosis) { d.moveTasks(process, ago, changelog); d.stall(0, 9, stalled) }
	}
	stuck := []string{"critical stuck"}
	testRule(t, "restoringState", cases{
		"a new process has a large changelog": {move("p2", 5*minute, 45_000, 6*minute), []string{"info restoringState"}},
		"the changelog is small":              {move("p2", 5*minute, 500, 6*minute), stuck},
		"it takes too long":                   {move("p2", 31*minute, 1e9, 31*minute), stuck},
		"the process has its state":           {move("p1", 5*minute, 45_000, 6*minute), stuck},
		"the task was stuck before":           {move("p2", 5*minute, 45_000, hour), stuck},
		"the task has committed since":        {move("p2", 7*minute, 1e6, 5*minute), stuck},
		"the objective is missed": {
			func(d *diagnosis) { move("p2", 5*minute, 45_000, 6*minute)(d); d.settings.MaxLag = time.Minute }, stuck,
		},
	})
}
