package convert

import (
	"slices"
	"strconv"

	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/web/api"
)

// GroupAdvice analyzes the group's rebalances that started at or after since, in Unix milliseconds. It returns nil
// if there are none.
func GroupAdvice(v *pipeline.View, g *pipeline.Group, since int64) *api.GroupAdvice {
	list := slices.DeleteFunc(slices.Clone(v.LoggedRebalances(g.ID)), func(r *rebalance.Rebalance) bool { return r.StartedAt < since })
	if len(list) == 0 {
		return nil
	}
	out := &api.GroupAdvice{Group: g.ID, Rebalances: len(list), Remedies: []api.Remedy{}, ReadAt: readAt(v, g), Polled: g.Polled}
	configs := v.Configs()
	session, _ := configs.Group(g.Coordinator, g.ID, g.Type.String()+".session.timeout.ms")
	for _, r := range rebalance.Remedies(g.Group, list, session) {
		last := r.Rebalances[len(r.Rebalances)-1]
		one := api.Remedy{
			Group: g.ID, Kind: r.Kind, Setting: r.Setting, Evidence: r.Evidence, Confidence: string(r.Confidence),
			Do: r.Do, Price: r.Price,
			Cost: newUnread(r.Cost, last), LastAt: api.Time(last.StartedAt),
		}
		if bounds := sessionBounds(configs, g, r.Setting); bounds != "" {
			one.Do += " " + bounds
		}
		for _, of := range r.Rebalances {
			one.Epochs = append(one.Epochs, of.Epoch)
		}
		out.Remedies = append(out.Remedies, one)
	}
	return out
}

// sessionBounds returns a sentence that states which session timeouts the group's coordinator allows. It returns "" if
// setting is not a session timeout, or if the coordinator has not reported its configuration.
func sessionBounds(configs brokerconfig.Configs, g *pipeline.Group, setting string) string {
	for _, groupType := range []string{"classic", g.Type.String()} {
		bound := func(which string) int64 {
			value, _ := configs.Broker(g.Coordinator, wording.SessionBoundSetting(groupType, which))
			ms, _ := strconv.ParseInt(value, 10, 64) // 0 if unknown
			return ms
		}
		if least, most := bound("min"), bound("max"); setting == wording.SessionSetting(groupType) && least > 0 && most > 0 {
			return wording.SessionBounds(least, most)
		}
	}
	return ""
}
