package group

import (
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/text/kafkacmd"
	"github.com/kraftside/kraftside/kafka"
)

// This file supplies what the commands in remedies need to know about the cluster.

// checkCommands holds the commands that carry out a hypothesis's Check, by its name.
var checkCommands = map[string]func(*inquiry) kafkacmd.Command{
	"partitionUnavailable": func(*inquiry) kafkacmd.Command { return kafkacmd.ListUnderMinISR() },
	"pendingCommit":        func(q *inquiry) kafkacmd.Command { return kafkacmd.DescribeProducers(kafka.OffsetsTopic, q.Partition) },
	"openTransaction": func(q *inquiry) kafkacmd.Command {
		if len(q.affected) == 0 {
			return kafkacmd.Command{}
		}
		return kafkacmd.DescribeProducers(q.affected[0].Topic, q.affected[0].Number)
	},
}

// CheckCommand implements infer.Asker.
func (q *inquiry) CheckCommand(j *judgment) kafkacmd.Command {
	if command := checkCommands[j.Name]; command != nil {
		return command(q)
	}
	return kafkacmd.Command{}
}

func (d *diagnosis) commandGroup() kafkacmd.Group {
	return kafkacmd.Group{ID: d.ID, Type: d.Type.String()}
}

// restoreQuota returns the command that undoes the change that set a quota.
func restoreQuota(quota image.ClientQuota, c engine.Change) kafkacmd.Command {
	var of []kafkacmd.Entity
	for _, e := range quota.Entity {
		of = append(of, engine.QuotaEntityOf(e.Type, e.Name))
	}
	return kafkacmd.SetConfig(quota.Key, c.Old, of...)
}
