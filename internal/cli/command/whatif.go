package command

import (
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"math"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/platform/textfile"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/whatif"
	"github.com/kraftside/kraftside/kafka"
)

func whatifCommand(out *display.Output) *cobra.Command {
	var s source
	var gate gateFlags
	plan := &planFlags{}
	c := &cobra.Command{
		Use:   "whatif CHANGE…",
		Short: "Say whether a planned change is safe, and which groups it will rebalance",
		Long: `whatif says whether a planned change is safe, unsafe or unknown, why, and what it has checked. It then predicts which
groups the change will rebalance, and which partitions will move. Each CHANGE is one of the flags below, and multiple
changes are applied in the order given. The cluster is not modified: whatif replays the records that the controller
would write against a copy of the metadata.

A change happens in steps, and the steps that a group observes depend on when its members send heartbeats. The
prediction is therefore a range. Some groups rebalance only if a heartbeat arrives between two steps, and others are
unaffected until a later event makes their coordinator refresh the metadata.

The exit code is 0 if the change is safe, 3 if it is unsafe, and 6 if that is unknown. Rebalances do not affect it. Exit
code 2 means that the change is not possible, and exit code 4 that it names a missing topic, partition or broker.

` + sourceHelp,
		Example: `  kraftside whatif --restart-broker 2 --wait 15m
  kraftside whatif --reassign plan.json --throttle 50000000
  kraftside whatif --set-config topic:orders:retention.ms=3600000
  kraftside whatif --rack 2=rack-9 --add-partitions orders=12 -o json`,
		Args: takes(0, 0, "specify changes as flags, not as arguments"),
		RunE: func(c *cobra.Command, _ []string) error {
			if len(plan.changes) == 0 {
				return cli.Errorf(cli.BadUsage,
					"whatif: specify at least one change, such as --reassign FILE; see kraftside whatif --help")
			}
			if err := plan.read(c.InOrStdin()); err != nil {
				return err
			}
			if err := plan.completeResets(humanize.Clock{Now: out.Now(), Zone: out.Clock.Zone}); err != nil {
				return err
			}
			return gate.run(c.Context(), out, &s, plan.changes)
		},
	}
	plan.addFlags(c)
	gate.addFlags(c)
	s.addFlags(c)
	return c
}

// planFlags collects the planned changes from the whatif flags, in command-line order.
type planFlags struct {
	changes  []whatif.Change
	files    map[int]string // plan file paths, by index into changes
	throttle int64
	// resetTopic limits the offset resets.
	resetTopic string
}

func (p *planFlags) addFlags(c *cobra.Command) {
	f := c.Flags()
	f.SortFlags = false
	flag := func(name, kind, usage string, parse func(string) (whatif.Change, error)) {
		f.Var(&changeFlag{plan: p, kind: kind, parse: parse}, name, usage)
	}
	flag("reassign", "FILE", "reassign partitions using the JSON plan in `FILE` (kafka-reassign-partitions.sh input or "+
		"output), or - for standard input; also --reassignment-json-file", p.reassign)
	flag("add-partitions", "TOPIC=COUNT", "increase TOPIC to COUNT partitions (`TOPIC=COUNT`)",
		topicParser(whatif.AddPartitions))
	flag("create-topic", "TOPIC=COUNT", "create TOPIC with COUNT partitions (`TOPIC=COUNT`)",
		topicParser(whatif.CreateTopic))
	flag("delete-topic", "TOPIC", "delete `TOPIC`", func(text string) (whatif.Change, error) {
		return whatif.Change{Kind: whatif.DeleteTopic, Topic: text}, nil
	})
	flag("rack", "BROKER=RACK", "restart BROKER in RACK, or without a rack if RACK is empty (`BROKER=RACK`)", parseRack)
	flag("restart-broker", "BROKER", "restart `BROKER`", brokerParser(whatif.RestartBroker))
	flag("unregister-broker", "BROKER", "stop `BROKER` if it is running, and unregister it",
		brokerParser(whatif.UnregisterBroker))
	flag("fail-rack", "RACK", "lose all brokers in `RACK`", func(text string) (whatif.Change, error) {
		return whatif.Change{Kind: whatif.FailRack, Rack: &text}, nil
	})
	flag("set-config", "SETTING", "change a `SETTING`: topic:TOPIC:NAME=VALUE, broker:ID:NAME=VALUE or broker:default:NAME=VALUE; "+
		"an empty VALUE removes it", parseSetting)
	flag("reset-offsets", "GROUP=TARGET", "reset a group's offsets to earliest, latest, an offset, +N, -N or a time (`GROUP=TARGET`)", parseReset)
	f.StringVar(&p.resetTopic, "topic", "", "limit --reset-offsets to `TOPIC[:PARTITION]`")
	flag("move-coordinator", "N=BROKER",
		"make BROKER, which must be in the ISR, the leader of __consumer_offsets partition N (`N=BROKER`)", parseMove)
	flag("upgrade-from", "VERSION", "upgrade the brokers from Kafka `VERSION` (3.3 to 4.4) to a later 4.x version",
		func(text string) (whatif.Change, error) {
			return whatif.Change{Kind: whatif.Upgrade, From: withoutPatchVersion(text)}, nil
		})
	flag("downgrade-to", "VERSION", "downgrade the brokers to Kafka `VERSION` (only 4.0 is supported)",
		func(text string) (whatif.Change, error) {
			return whatif.Change{Kind: whatif.Downgrade, To: withoutPatchVersion(text)}, nil
		})
	f.Int64Var(&p.throttle, "throttle", 0, "predict the duration of --reassign under a throttle of `BYTES` per second, as in "+
		"kafka-reassign-partitions.sh (default: the throttles that are set)")
}

// withoutPatchVersion strips the patch number from a Kafka version, so that 4.0.2 becomes 4.0. Group behavior does not
// differ between patch versions.
func withoutPatchVersion(release string) string {
	if parts := strings.SplitN(release, ".", 3); len(parts) == 3 {
		return parts[0] + "." + parts[1]
	}
	return release
}

// changeFlag is a pflag.Value that adds a planned change each time its flag is specified.
type changeFlag struct {
	plan  *planFlags
	kind  string
	parse func(string) (whatif.Change, error)
}

func (f *changeFlag) String() string { return "" }

// Type returns the value placeholder shown in help.
func (f *changeFlag) Type() string { return f.kind }

// Set parses text and adds the resulting change to the plan.
func (f *changeFlag) Set(text string) error {
	change, err := f.parse(text)
	if err == nil {
		f.plan.changes = append(f.plan.changes, change)
	}
	return err
}

// reassign records the path of a reassignment plan file, which is read after all flags have been parsed.
func (p *planFlags) reassign(path string) (whatif.Change, error) {
	if p.files == nil {
		p.files = make(map[int]string)
	}
	p.files[len(p.changes)] = path
	return whatif.Change{Kind: whatif.Reassign}, nil
}

// maxPlanFile is the size limit for a plan file, in bytes. It exceeds the largest plan that a sidecar accepts.
const maxPlanFile = 64 << 20

// read loads the plan files and validates them as far as possible without a cluster. Only the plan is sent to the
// sidecar, as JSON, even if the file contains other text.
func (p *planFlags) read(stdin io.Reader) error {
	if p.throttle != 0 && len(p.files) == 0 {
		return cli.Errorf(cli.BadUsage, "whatif: --throttle requires --reassign")
	}
	for i, path := range p.files {
		p.changes[i].Throttle = p.throttle
		content, err := readPlan(stdin, path)
		if errors.Is(err, fs.ErrNotExist) {
			return cli.Errorf(cli.NotFound, "whatif: --reassign: %w", err)
		}
		if err != nil {
			return cli.Errorf(cli.BadUsage, "whatif: --reassign: %w", err)
		}
		plan, err := whatif.ParseReassignment(textfile.Plain(content))
		if err == nil {
			p.changes[i].Plan, err = json.Marshal(plan)
		}
		if err != nil {
			return cli.Errorf(cli.BadUsage, "whatif: --reassign: cannot use %s as a JSON reassignment plan: %w", path,
				err)
		}
	}
	return nil
}

// readPlan reads a file, or standard input if path is "-".
func readPlan(stdin io.Reader, path string) ([]byte, error) {
	if path == "-" {
		return textfile.ReadFrom(stdin, "standard input", maxPlanFile)
	}
	return textfile.Read(path, maxPlanFile)
}

// topicParser returns a function that parses a TOPIC=COUNT flag value into a change of the given kind.
func topicParser(kind whatif.Kind) func(string) (whatif.Change, error) {
	return func(text string) (whatif.Change, error) {
		i := strings.LastIndexByte(text, '=')
		n, err := strconv.ParseInt(text[i+1:], 10, 32)
		if i < 1 || err != nil {
			return whatif.Change{}, errors.New("expected a topic and a partition count, such as orders=12")
		}
		return whatif.Change{Kind: kind, Topic: text[:i], Partitions: int32(n)}, nil
	}
}

func brokerParser(kind whatif.Kind) func(string) (whatif.Change, error) {
	return func(text string) (whatif.Change, error) {
		id, err := parseID(text)
		return whatif.Change{Kind: kind, Broker: &id}, err
	}
}

func parseRack(text string) (whatif.Change, error) {
	broker, rack, found := strings.Cut(text, "=")
	id, err := parseID(broker)
	if err == nil && !found {
		err = errors.New("expected a broker ID and a rack, such as 2=rack-9")
	}
	return whatif.Change{Kind: whatif.Rack, Broker: &id, Rack: &rack}, err
}

func parseMove(text string) (whatif.Change, error) {
	number, broker, _ := strings.Cut(text, "=")
	partition, err := strconv.ParseUint(number, 10, 31)
	if err != nil {
		return whatif.Change{}, errors.New("expected a __consumer_offsets partition and a broker ID, such as 7=2")
	}
	id, err := parseID(broker)
	return whatif.Change{Kind: whatif.MoveCoordinator, Partition: new(int32(partition)), Broker: &id}, err
}

func parseID(text string) (kafka.NodeID, error) {
	n, err := strconv.ParseUint(text, 10, 31)
	if err != nil || n > math.MaxInt32 {
		return kafka.NoNode, errors.New("expected a broker ID, such as 2")
	}
	return kafka.NodeID(n), nil
}
