package command

import (
	"archive/zip"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/answer"
	"github.com/kraftside/kraftside/topichash"
	"github.com/kraftside/kraftside/web/api"
)

// kafka3Recordings holds a broker's logs from Kafka 3.x clusters, recorded by make record WHAT=kafka3. Each cluster has two
// brokers and ran the same scenario:
//
//  1. The Java consumers c1 and c2 join the group billing, which subscribes to orders.
//  2. The group archive commits offset 3 of 10 without joining.
//  3. orders grows from 4 to 6 partitions.
//  4. c2 leaves.
//  5. Broker 2 restarts in rack-9.
const kafka3Recordings = "testdata/kafka3"

// unpackKafka3 returns the log directory of a recording, and the flags that read both logs from it.
func unpackKafka3(t *testing.T, name string) (dir, flags string) {
	return unpackLogs(t, filepath.Join(kafka3Recordings, name+".zip"))
}

func unpackLogs(t *testing.T, path string) (dir, flags string) {
	archive, err := zip.OpenReader(path)
	require.NoError(t, err)
	defer archive.Close()
	dir = t.TempDir()
	require.NoError(t, os.CopyFS(dir, archive))
	return dir, "--metadata-dir " + dir + " --offsets-dir " + dir
}

// runJSON runs a command that must succeed, and decodes its JSON output.
func runJSON[T any](t *testing.T, line string) (result T) {
	t.Helper()
	o := runLine(line + " -o json")
	require.Equal(t, cli.OK, o.code, "%s: %+v", line, o)
	require.NoError(t, json.Unmarshal([]byte(o.stdout), &result))
	return result
}

// causesOfBilling returns the causes of the group's rebalances, oldest first. It shows the summary of a topic change,
// the reason for an unknown cause, and otherwise the kind.
func causesOfBilling(t *testing.T, flags string) (causes []string) {
	for _, r := range slices.Backward(runJSON[api.Rebalances](t, "explain billing --last 100 "+flags).Rebalances) {
		for _, c := range r.Causes {
			switch c.Kind {
			case "metadata":
				causes = append(causes, c.Summary)
			case "unknown":
				causes = append(causes, "unknown: "+*c.Reason)
			default:
				causes = append(causes, c.Kind)
			}
		}
	}
	return causes
}

// changesOf returns the summaries of the metadata changes of the given kinds, oldest first.
func changesOf(t *testing.T, flags string, kinds ...string) (summaries []string) {
	for _, e := range runJSON[answer.History](t, "history "+flags).Events {
		if e.Change == nil {
			continue
		}
		for _, c := range e.Change.Changes {
			if slices.Contains(kinds, c.Kind) {
				summaries = append(summaries, c.Summary)
			}
		}
	}
	return summaries
}

// checkHealthyGroups checks that both groups are classic, have no hash, and have only informational findings.
func checkHealthyGroups(t *testing.T, flags string) {
	for name, members := range map[string]int{"archive": 0, "billing": 1} {
		g := runJSON[answer.Groups](t, "groups "+name+" "+flags).Groups[0]
		require.Equal(t, "classic", g.Type)
		require.Len(t, g.Members, members)
		require.Equal(t, topichash.None, topichash.Verdict(g.MetadataHash.Verdict))
		require.Nil(t, g.Anomalies)
		require.Empty(t, g.MissingTopics)
		for _, f := range g.Diagnosis.Findings {
			require.EqualValues(t, "info", f.Severity, f.Summary)
		}
	}
}

// checkKafka3 checks the results for a KRaft cluster after the scenario. flags selects a sidecar or log files.
func checkKafka3(t *testing.T, release, flags string) {
	require.Equal(t, []string{"memberJoined", "memberJoined", "topic orders grew from 4 to 6 partitions", "memberLeft"},
		causesOfBilling(t, flags))
	require.Equal(t, []string{"broker 2 moved from rack-2 to rack-9"}, changesOf(t, flags, "brokerRackChanged"))
	checkHealthyGroups(t, flags)

	o := runLine("status " + flags)
	require.Equal(t, cli.OK, o.code, "%+v", o)
	require.Contains(t, o.stdout, map[string]string{"3.3": "3.3-IV3", "3.6": "3.6-IV2", "3.9": "3.9-IV0"}[release])

	o = runLine("whatif --upgrade-from " + release + " " + flags)
	require.Empty(t, o.stderr) // the exit code follows the verdict, which is unknown without the brokers' settings
	require.Contains(t, o.stdout, "none of 2 groups will rebalance")
	require.Contains(t, runLine("whatif --upgrade-from 4.0 "+flags).stderr, "no registered broker runs Kafka 4.0")
	require.Contains(t, runLine("whatif --add-partitions orders=12 "+flags).stdout, "1 of 2 groups will rebalance")
}

func TestKafka3Recordings(t *testing.T) {
	for _, release := range []string{"3.3", "3.6", "3.9"} {
		t.Run(release, func(t *testing.T) {
			dir, flags := unpackKafka3(t, release)
			checkKafka3(t, release, flags)
			for _, line := range []string{"check " + dir, "dump " + dir, "verify " + flags, "topics " + flags, "advise " + flags} {
				o := runLine(line)
				require.Equal(t, cli.OK, o.code, "%s: %+v", line, o)
			}
		})
	}
}

// checkMigration checks a cluster that ran the scenario in ZooKeeper mode, migrated to KRaft, and then grew orders to
// 8 partitions. rejoins is the number of rebalances during the migration, which no metadata record explains.
func checkMigration(t *testing.T, flags string, rejoins int) {
	require.Equal(t, []string{"the cluster metadata was migrated from ZooKeeper to KRaft: 2 topics with 8 partitions"},
		changesOf(t, flags, "migratedFromZooKeeper", "topicCreated", "configChanged"))
	const unknown = "unknown: the cause may be older than the retained metadata history"
	require.Equal(t, slices.Concat(
		[]string{"memberJoined", "memberJoined", unknown, "memberLeft"},
		slices.Repeat([]string{unknown}, rejoins),
		[]string{"topic orders grew from 6 to 8 partitions"},
	), causesOfBilling(t, flags))
	checkHealthyGroups(t, flags)
}

func TestZooKeeperMigration(t *testing.T) {
	dir, flags := unpackKafka3(t, "3.9-migrated")
	checkMigration(t, flags, 0)
	require.Equal(t, cli.OK, runLine("check "+dir).code)
}

// checkZooKeeper checks the groups of a ZooKeeper-mode broker. Without the metadata log, the growth of orders is unknown.
func checkZooKeeper(t *testing.T, flags string) {
	require.Equal(t, []string{
		"memberJoined", "memberJoined", "unknown: the metadata log had not been read up to the time of the epoch bump",
		"memberLeft",
	}, causesOfBilling(t, flags))
	checkHealthyGroups(t, flags)
	for _, line := range []string{"status", "groups", "groups billing", "explain billing", "explain --all", "history", "advise"} {
		o := runLine(line + " " + flags)
		require.Equal(t, cli.OK, o.code, "%s: %+v", line, o)
		require.Contains(t, o.stderr, "the metadata log was not read", line)
		require.NotRegexp(t, "no coordinator|does not exist|may be missing", o.stdout, line)
	}
	for _, line := range []string{"topics", "topics orders", "verify", "history --topic orders", "whatif --upgrade-from 3.9"} {
		o := runLine(line + " " + flags)
		require.Equal(t, cli.BadUsage, o.code, "%s: %+v", line, o)
		require.Contains(t, o.stderr, "needs the metadata log", line)
	}
}

func TestZooKeeperMode(t *testing.T) {
	dir, flags := unpackKafka3(t, "3.9-zookeeper")
	checkZooKeeper(t, flags)
	checkZooKeeper(t, "--offsets-dir "+dir)
	require.Contains(t, runLine("groups "+flags).stderr, "the broker uses ZooKeeper")
	require.Equal(t, cli.OK, runLine("check "+dir).code)
}

// Without the metadata log, the groups of Kafka 4.x get no finding and no cause that they do not also get with it.
func TestOffsetsDirAlone(t *testing.T) {
	for _, file := range []string{sixGroupsRecording, "testdata/reports.zip"} {
		archive, err := zip.OpenReader(file)
		require.NoError(t, err)
		defer archive.Close()
		dir := t.TempDir()
		require.NoError(t, os.CopyFS(dir, archive))
		alone := "--offsets-dir " + dir
		both := alone + " --metadata-dir " + dir

		findings := func(flags string) (all []string) {
			for _, g := range runJSON[answer.Groups](t, "groups "+flags).Groups {
				for _, f := range g.Diagnosis.Findings {
					all = append(all, g.Group+" "+string(f.Kind))
				}
			}
			return all
		}
		require.Subset(t, findings(both), findings(alone), file)

		causes := func(flags string) (all []string) {
			for _, e := range runJSON[answer.History](t, "history "+flags).Events {
				if r := e.Rebalance; r != nil {
					for _, c := range r.Causes {
						if c.Kind != "unknown" {
							all = append(all, r.ID+" "+c.Kind)
						}
					}
				}
			}
			return all
		}
		require.NotEmpty(t, causes(alone))
		require.Subset(t, causes(both), causes(alone), file)
	}
}

// checkPreview checks a group that uses the KIP-848 preview of Kafka 3.9, whose coordinator also compares racks.
func checkPreview(t *testing.T, flags string) {
	require.Equal(t, []string{
		"memberJoined", "memberJoined", "topic orders grew from 4 to 6 partitions", "memberLeft",
		"the replica racks of topic orders changed",
	}, causesOfBilling(t, flags))
	require.Contains(t, runLine("whatif --rack 1=rack-7 "+flags).stdout, "also compares the replica racks")
	require.Regexp(t, `(?s)1 of 2 groups will rebalance.*billing.*KIP-848 preview`,
		runLine("whatif --upgrade-from 3.9 "+flags).stdout)
}

func TestConsumerProtocolPreview(t *testing.T) {
	_, flags := unpackKafka3(t, "3.9-kip848")
	checkPreview(t, flags)
}

// checkEarlyAccess checks a group with one member that uses the early access release of KIP-848 in Kafka 3.7.
func checkEarlyAccess(t *testing.T, flags string) {
	const unsupported = "the KIP-848 early access records of Kafka 3.7 are not supported"
	g := runJSON[answer.Groups](t, "groups billing "+flags).Groups[0]
	require.Equal(t, "Unknown", g.State)
	require.Empty(t, g.Diagnosis.Findings)
	require.Equal(t, unsupported, g.Anomalies.Last.Reason)
	require.Equal(t, []string{"unknown: " + unsupported}, causesOfBilling(t, flags))
	require.NotRegexp(t, "(?i)empty|0 members|verified", runLine("explain billing "+flags).stdout)
}

func TestEarlyAccessRecords(t *testing.T) {
	dir, flags := unpackKafka3(t, "3.7-kip848")
	checkEarlyAccess(t, flags)
	for _, command := range []string{"check", "dump"} {
		o := runLine(command + " " + dir)
		require.NotEqual(t, cli.Corrupt, o.code, "%s: %+v", command, o)
		require.GreaterOrEqual(t, strings.Count(o.stdout, "Kafka 3.7"), 4, "%s must name all four changed records", command)
	}
}
