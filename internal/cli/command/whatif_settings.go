package command

import (
	"errors"
	"strconv"
	"strings"
	"time"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/timetext"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/whatif"
)

// This file parses the changes of settings and offsets.

var errSettingSyntax = errors.New("expected topic:TOPIC:NAME=VALUE, broker:ID:NAME=VALUE or broker:default:NAME=VALUE, " +
	"such as topic:orders:retention.ms=3600000")

func parseSetting(text string) (change whatif.Change, err error) {
	key, value, hasValue := strings.Cut(text, "=")
	fields := strings.Split(strings.TrimSpace(key), ":")
	if !hasValue || len(fields) != 3 || fields[1] == "" || fields[2] == "" {
		return change, errSettingSyntax
	}
	change = whatif.Change{Kind: whatif.SetConfig, Name: fields[2]}
	switch entity := strings.TrimSuffix(fields[0], "s"); { // kafka-configs.sh uses the plural
	case entity == "topic":
		change.Topic = fields[1]
	case entity != "broker":
		return change, errSettingSyntax
	case fields[1] != "default":
		id, err := parseID(fields[1])
		if err != nil {
			return change, err
		}
		change.Broker = &id
	}
	// Any other value is not needed, and may be a secret. kafka-configs.sh puts a list in brackets.
	if value = strings.Trim(value, "[] "); value != "" && change.IsModeled() {
		change.Value = &value
	}
	return change, nil
}

func parseReset(text string) (whatif.Change, error) {
	group, target, hasTarget := strings.CutLast(text, "=")
	if !hasTarget || group == "" {
		return whatif.Change{}, errors.New("expected a group and a target, such as billing=earliest")
	}
	return whatif.Change{Kind: whatif.ResetOffsets, Group: group, To: strings.TrimSpace(target)}, nil
}

// completeResets applies --topic to the offset resets, and converts their times to the form that the API takes.
func (p *planFlags) completeResets(clock humanize.Clock) error {
	topic, number, hasNumber := strings.Cut(p.resetTopic, ":")
	partition, err := strconv.ParseUint(number, 10, 31)
	if hasNumber && err != nil {
		return cli.Errorf(cli.BadUsage, "whatif: --topic: expected TOPIC or TOPIC:PARTITION, such as orders:3")
	}
	hasReset := false
	for i := range p.changes {
		c := &p.changes[i]
		if c.Kind != whatif.ResetOffsets {
			continue
		}
		hasReset, c.Topic = true, topic
		if hasNumber {
			c.Partition = new(int32(partition))
		}
		if _, invalid := whatif.ParseResetTarget(c.To); invalid != nil {
			at, ago, err := timetext.Parse(clock, c.To)
			if err != nil {
				return cli.Errorf(cli.BadUsage, "whatif: --reset-offsets: %w", invalid)
			}
			if at.IsZero() {
				at = clock.Now.Add(-ago)
			}
			c.To = at.Format(time.RFC3339Nano)
		}
	}
	if p.resetTopic != "" && !hasReset {
		return cli.Errorf(cli.BadUsage, "whatif: --topic requires --reset-offsets")
	}
	return nil
}
