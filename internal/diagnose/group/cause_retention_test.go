package group

import (
	"fmt"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"slices"
	"testing"
)

func retention(ms int64) string {
	return fmt.Sprintf(`ConfigRecord {"resourceType":2,"resourceName":"orders","name":"retention.ms","value":"%d"}`, ms)
}

// losing deletes messages of orders-0 a minute after the onset. backdated is negative if their timestamps are unknown.
func losing(age, backdated int64) func(*diagnosis) {
	return func(d *diagnosis) {
		const at = now - onsetAgo + minute
		p := &d.lag.Partitions[0]
		p.Lost, d.lag.Lost = 9, 9
		p.LastLoss = lag.Loss{Since: at, DeletedAt: at, Until: now, Age: age, Backdated: max(0, backdated), KnowsTimestamps: backdated >= 0}
	}
}

var (
	keptForWeek = changeLog{before: []string{retention(week)}}
	lowered     = changeLog{keptForWeek.before, []string{retention(hour)}}
)

var retentionCases = map[string]causeCase{
	"retention is lowered below the age of the messages":   {changeLog: lowered, change: losing(2*hour, 0), leads: "settingChanged", place: inCluster},
	"retention is lowered below the age of the timestamps": {changeLog: lowered, change: losing(2*minute, 2*hour), leads: "settingChanged", place: inCluster},
	"retention is lowered, and the timestamps are unknown": {changeLog: lowered, change: losing(2*minute, -1), leads: "settingChanged", place: inCluster},
	"retention is lowered, but not enough for the loss":    {changeLog: lowered, change: losing(2*minute, 0), suspect: "recordsDeleted"},
	"retention is lowered, but the timestamps are in 1970": {changeLog: lowered, change: losing(2*minute, 52*52*week), leads: "retention"},
	"retention is lowered after the loss": {
		changeLog: lowered, change: func(d *diagnosis) { losing(0, -1)(d); d.lag.Partitions[0].LastLoss.DeletedAt = now - hour }, open: "settingChanged",
	},
	"the timestamps are in 1970":         {changeLog: keptForWeek, change: losing(2*minute, 52*52*week), leads: "retention", place: inTraffic},
	"the backlog outlives its retention": {changeLog: keptForWeek, change: losing(week+minute, 0), leads: "retention"},
}

func TestRetentionChangeDoesNotBlameTimestamps(t *testing.T) {
	f := retentionCases["retention is lowered below the age of the timestamps"].check(t)
	assert.NotContains(t, f.Text.Summary+f.Text.Evidence+f.Differential.Prose(), "timestamps in the past")
}

func TestExpiredTimestampsNeedNoLongerRetention(t *testing.T) {
	for _, age := range []int64{0, 2 * minute, 2 * week} {
		f := causeCase{changeLog: keptForWeek, change: losing(age, 52*52*week), leads: "retention"}.check(t)
		assert.Contains(t, f.Text.Remedy, correctTimestamps)
		assert.NotContains(t, f.Text.Remedy, "Increase")
	}
	for name, backdate := range map[string]func(*lag.PartitionLag){
		"a new message was seen": func(p *lag.PartitionLag) { p.Backdated = 52 * 52 * week },
		"only the backlog":       func(p *lag.PartitionLag) { p.Age.Likely, p.Age.ByTimestamp = now, true },
	} {
		d := keptForWeek.play(t)
		p := d.stall(0, 9, hour)
		p.LossIn = 0
		backdate(p)
		d.run()
		i := slices.IndexFunc(d.Findings, func(f engine.Finding) bool { return f.Kind == "retentionRisk" })
		require.GreaterOrEqual(t, i, 0, name)
		assert.Contains(t, d.Findings[i].Text.Remedy, correctTimestamps, name)
		assert.NotContains(t, d.Findings[i].Text.Remedy, "Increase", name)
	}
}
