package mcpserver

import (
	"cmp"
	"fmt"

	"github.com/modelcontextprotocol/go-sdk/mcp"
)

// These types are exported because the schema generator skips other embedded fields.
type (
	// Cluster selects a target.
	Cluster struct {
		Target string `json:"target,omitempty" jsonschema:"the cluster, if the server has several"`
	}
	// Subject selects a group, a broker or a topic.
	Subject struct {
		Group  string `json:"group,omitempty" jsonschema:"a group ID"`
		Broker *int32 `json:"broker,omitempty" jsonschema:"a broker ID, instead of a group"`
		Topic  string `json:"topic,omitempty" jsonschema:"a topic name, instead of a group"`
	}
	// Verbosity selects the length of the text.
	Verbosity struct {
		Detail bool `json:"detail,omitempty" jsonschema:"add all detail to the text, instead of a one-screen summary"`
	}
	// Period selects a time range.
	Period struct {
		Since string `json:"since,omitempty" jsonschema:"start of the period: a time ago such as 15m or 2d, or an RFC 3339 time"`
		Until string `json:"until,omitempty" jsonschema:"end of the period, in the same format"`
	}
)

func (c Cluster) command(name string) call { return call{target: c.Target, args: []string{name}} }

func (c call) in(p Period) call { return c.with("since", p.Since).with("until", p.Until) }

func (c call) about(s Subject) call {
	if s.Broker != nil {
		c = c.with("broker", fmt.Sprint(*s.Broker))
	}
	return c.with("group", s.Group).with("topic", s.Topic)
}

// spanning is like command, for a command that covers all targets unless one is selected.
func (c Cluster) spanning(name string, detail bool) call {
	spanning := c.command(name)
	if spanning.spansTargets = true; detail {
		return spanning.with("output", "wide")
	}
	return spanning
}

type statusInput struct {
	Cluster
	Verbosity
}

type evidenceInput struct {
	Cluster
	Subject
	Period
	At string `json:"at,omitempty" jsonschema:"a past time, in the format of since"`
}

type reportInput struct {
	Cluster
	Subject
	Period
}

type historyInput struct {
	Cluster
	Period
	Group string `json:"group,omitempty" jsonschema:"only this group"`
	Topic string `json:"topic,omitempty" jsonschema:"only this topic, instead of a group"`
}

type explainInput struct {
	Cluster
	Verbosity
	Subject
	Period
	At string `json:"at,omitempty" jsonschema:"a past time to describe instead of the present, in the format of since"`
}

type topicsInput struct {
	Cluster
	Topic string `json:"topic,omitempty" jsonschema:"only this topic, with its producers and partitions"`
}

type groupsInput struct {
	Cluster
	Topic string `json:"topic,omitempty" jsonschema:"only the groups that subscribe to this topic or have offsets in it"`
}

type periodInput struct {
	Cluster
	Period
	Group string `json:"group,omitempty" jsonschema:"only this group"`
}

type whatifInput struct {
	Cluster
	RestartBrokers    []int32  `json:"restartBrokers,omitempty" jsonschema:"broker IDs, restarted one after the other"`
	UnregisterBrokers []int32  `json:"unregisterBrokers,omitempty" jsonschema:"broker IDs"`
	Racks             []string `json:"racks,omitempty" jsonschema:"new racks, each as BROKER=RACK"`
	CreateTopics      []string `json:"createTopics,omitempty" jsonschema:"each as TOPIC=PARTITIONS"`
	AddPartitions     []string `json:"addPartitions,omitempty" jsonschema:"new total counts, each as TOPIC=PARTITIONS"`
	DeleteTopics      []string `json:"deleteTopics,omitempty" jsonschema:"topic names"`
	FailRacks         []string `json:"failRacks,omitempty" jsonschema:"racks that lose all of their brokers"`
	Settings          []string `json:"settings,omitempty" jsonschema:"each as topic:TOPIC:NAME=VALUE, broker:ID:NAME=VALUE or broker:default:NAME=VALUE"`
	ResetOffsets      []string `json:"resetOffsets,omitempty" jsonschema:"each as GROUP=TARGET, which is earliest, latest, an offset, +N, -N or a time"`
	Reassignment      string   `json:"reassignment,omitempty" jsonschema:"the JSON text of a plan for kafka-reassign-partitions.sh"`
	Throttle          int64    `json:"throttle,omitempty" jsonschema:"the reassignment's throttle in bytes per second, to predict its duration"`
	UpgradeFrom       string   `json:"upgradeFrom,omitempty" jsonschema:"the current Kafka version, such as 3.9, for an upgrade without other changes"`
}

func (in whatifInput) call() call {
	c := in.command("whatif").with("create-topic", in.CreateTopics...).with("add-partitions", in.AddPartitions...).
		with("delete-topic", in.DeleteTopics...).with("upgrade-from", in.UpgradeFrom).
		with("set-config", in.Settings...).with("reset-offsets", in.ResetOffsets...)
	if c.input = in.Reassignment; c.input != "" {
		c = c.with("reassign", "-") // an assistant must not name a file
	}
	if in.Throttle != 0 {
		c = c.with("throttle", fmt.Sprint(in.Throttle))
	}
	c = c.with("rack", in.Racks...)
	for _, id := range in.RestartBrokers {
		c = c.with("restart-broker", fmt.Sprint(id))
	}
	for _, id := range in.UnregisterBrokers {
		c = c.with("unregister-broker", fmt.Sprint(id))
	}
	return c.with("fail-rack", in.FailRacks...)
}

func (s *Server) addTools(to *mcp.Server) {
	addTool(s, to, "status", "Show a Kafka cluster's health, the consumer groups that need attention, and the highest lag. "+
		"With several targets, omit the target to get one line for each.",
		func(in statusInput) call { return in.spanning("status", in.Detail) })
	addTool(s, to, "evidence", "Show what differs from normal in the whole cluster, or in one group, broker or topic, now or in the past: "+
		"each problem with the changes, signals and log lines that match its onset, and the application logs that the user has offered. "+
		"It has at most 1,000 words, and no suspects. Use it to find a cause.",
		func(in evidenceInput) call {
			c := in.command("evidence").about(in.Subject).with("at", in.At).in(in.Period)
			c.args = append(c.args, s.ExplainFlags...)
			return c
		})
	addTool(s, to, "explain", "Explain what is wrong with a consumer group, why, and what to do next, now or in the past. "+
		"With broker or topic instead of group, or with none of them for the whole cluster, it explains their current state. "+
		"For a group's present state, one call returns all evidence: scope, changes, attempts, commits and traffic per partition, "+
		"and the application's log if the user has offered it. Weigh those facts yourself, because suspects are only guesses. "+
		"With several targets, omit the target to find the group in any of them.",
		func(in explainInput) call {
			isAboutGroupNow := in.Group != "" && in.At == "" && in.Period == Period{}
			c := in.spanning("explain", in.Detail || isAboutGroupNow).about(in.Subject).with("at", in.At).in(in.Period)
			switch {
			case in.Group != "":
				c.args = append(c.args, s.ExplainFlags...)
			case in.Broker == nil && in.Topic == "":
				c = c.with("cluster", "true")
			}
			return c
		})
	addTool(s, to, "incidents", "List the incidents of a period, by default 24 hours, with ongoing and critical incidents first. "+
		"With several targets, omit the target to cover all of them.",
		func(in periodInput) call {
			return in.spanning("incidents", true).with("group", in.Group).in(in.Period)
		})
	addTool(s, to, "report", "Write a Markdown report on the incidents of a period, by default 24 hours, "+
		"with their impact, cause, evidence and timeline.",
		func(in reportInput) call {
			if in.Until == "" {
				in.Since = cmp.Or(in.Since, "24h")
			}
			return in.command("report").about(in.Subject).in(in.Period)
		})
	addTool(s, to, "history", "List the cluster's changes, rebalances and offset resets of a period, by default an hour.",
		func(in historyInput) call {
			c := in.command("history").with("group", in.Group).with("topic", in.Topic).in(in.Period)
			c.isOldestFirst = true
			return c
		})
	addTool(s, to, "topics", "List the topics with their write rate, last write, size and consumer groups.",
		func(in topicsInput) call {
			c := in.command("topics")
			c.operand = in.Topic
			return c
		})
	addTool(s, to, "brokers", "List the brokers with their leaders, replicas, data and disk usage.",
		func(in Cluster) call { return in.command("brokers") })
	addTool(s, to, "risks", "List what will cause an outage or a loss in a cluster that works now, worst first, each with its trigger and its fix.",
		func(in Cluster) call { return in.command("risks") })
	addTool(s, to, "groups", "List the consumer groups with their health and lag.",
		func(in groupsInput) call { return in.command("groups").with("topic", in.Topic) })
	addTool(s, to, "verify", "Compare the metadata hash that each group's coordinator has stored with the hash of the metadata log (KIP-1101).",
		func(in Cluster) call { return in.command("verify") })
	addTool(s, to, "whatif", "Say whether a change is safe, unsafe or unknown, why, and which groups it rebalances, "+
		"without changing anything. "+
		"Topic changes apply first, then the reassignment, then broker changes.", whatifInput.call)
}
