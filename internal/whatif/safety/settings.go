package safety

import (
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/whatif"
	"github.com/kraftside/kraftside/kafka"
)

// This file finds the changes of settings that the simulation cannot judge.

func (c *Cluster) settings(simulated *whatif.Plan, p plan) (all []check) {
	isPolled := c.Image.Provenance().Polled()
	for _, change := range p {
		if change.Kind != whatif.SetConfig {
			continue
		}
		name := humanize.Name(change.Name)
		switch {
		case !change.IsModeled():
			all = append(all, unknown(settings, "kraftside cannot judge the setting "+name+". It judges only "+humanize.And(change.ModeledSettings()),
				"read the setting's documentation, and try it on one topic or broker first"))
		case isPolled && change.Topic == "":
			all = append(all, unknown(settings, "polling does not show which topics inherit "+name+" from the brokers",
				"check the same value for each topic instead"))
		case change.Value == nil && (isPolled || len(c.Configs.Told.All()) == 0):
			all = append(all, unknown(settings, "the default that replaces "+name+" is not known", "check the default's value instead"))
		case isPolled && !KnowsCleanupPolicy(c.Image, c.Configs, change.Topic):
			all = append(all, unknown(settings, "the current settings of topic "+humanize.Name(change.Topic)+" are not known",
				"grant kraftside DESCRIBE_CONFIGS on the topic"))
		case change.Name == whatif.MinISRSetting && c.Health.Leaderless.Count > 0 && slices.ContainsFunc(simulated.Reconfigured(), awaitsEligibleLeader):
			all = append(all, unknown(messages, "a partition is offline, and a change of "+name+" makes the controller forget which of its "+
				"replicas have all messages (KIP-966)", "first bring the partition back online"))
		}
	}
	return all
}

func awaitsEligibleLeader(topic image.Topic) bool {
	for _, p := range topic.Partitions() {
		if p.Leader == kafka.NoNode && len(p.Elr) > 0 {
			return true
		}
	}
	return false
}
