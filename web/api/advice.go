package api

import (
	"slices"
	"strconv"

	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
)

// GroupAdvice lists the configuration changes that would reduce a group's rebalances.
type GroupAdvice struct {
	// Group is the group ID.
	Group string `json:"group"`
	// Rebalances is the number of rebalances that were analyzed.
	Rebalances int `json:"rebalances"`
	// Remedies lists the suggested changes, highest cost first.
	Remedies []Remedy `json:"remedies"`
	// ReadAt is the position in both logs that the entry reflects.
	ReadAt ReadAt `json:"readAt"`
	// Polled is true if the group is polled. Most remedies depend on pauses and timeouts, which polling does not show.
	Polled bool `json:"polled,omitempty"`
}

// Remedy is a setting that would have avoided rebalances, or made them cheaper.
type Remedy struct {
	// Group is the group ID.
	Group string `json:"group"`
	// Kind identifies the problem: restarts, slowMembers, lateStaticMembers, changingInstanceIds, deadMembers,
	// eagerAssignor, racks or connectDelay.
	Kind string `json:"kind"`
	// Setting is the Kafka setting to change.
	Setting string `json:"setting"`
	// Evidence describes what the records show.
	Evidence string `json:"evidence"`
	// Confidence is certain if the records prove the problem, and likely otherwise.
	Confidence string `json:"confidence"`
	// Do describes the change to make. The advise command labels it "fix".
	Do string `json:"do"`
	// Price describes the drawback of the change. The advise command labels it "trade-off".
	Price string `json:"price"`
	// Cost sums the pauses that the remedy addresses.
	Cost Unread `json:"cost"`
	// Epochs identifies the rebalances that the remedy addresses.
	Epochs []int32 `json:"epochs"`
	// LastAt is when the last of those rebalances started.
	LastAt Time `json:"lastAt"`
}

// NewGroupAdvice analyzes the group's rebalances that started at or after since, in Unix milliseconds. It returns nil
// if there are none.
func NewGroupAdvice(v *pipeline.View, g *pipeline.Group, since int64) *GroupAdvice {
	list := slices.DeleteFunc(slices.Clone(v.LoggedRebalances(g.ID)), func(r *rebalance.Rebalance) bool { return r.StartedAt < since })
	if len(list) == 0 {
		return nil
	}
	out := &GroupAdvice{Group: g.ID, Rebalances: len(list), Remedies: []Remedy{}, ReadAt: readAt(v, g), Polled: g.Polled}
	configs := v.Configs()
	session, _ := configs.Group(g.Coordinator, g.ID, g.Type.String()+".session.timeout.ms")
	for _, r := range rebalance.Remedies(g.Group, list, session) {
		last := r.Rebalances[len(r.Rebalances)-1]
		one := Remedy{
			Group: g.ID, Kind: r.Kind, Setting: r.Setting, Evidence: r.Evidence, Confidence: string(r.Confidence),
			Do: r.Do, Price: r.Price,
			Cost: newUnread(r.Cost, last), LastAt: Time(last.StartedAt),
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
