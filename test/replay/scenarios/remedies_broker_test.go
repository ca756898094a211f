//go:build unix

package scenarios

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/web/api"
)

// brokerTrials returns the remedies for the replication faults that name one of Kafka's tools.
func brokerTrials() []trial {
	return []trial{
		{"old-throttle", "cause/replicationThrottle", "franz-go, classic", "Run the printed `kafka-configs.sh --delete-config`", nil, func(p *patient) {
			topic := p.runFloodedApplication(3, 1)
			p.throttle(topic, throttleRate, "0:3,0:1", "0:1", 3, 1)
			p.replaceDisk(1)
			command := p.toldAboutBroker(1, "replicaLagging", "kafka-configs.sh").Command
			words := strings.Fields(strings.ReplaceAll(command, "'", ""))
			p.runTool(slices.Delete(words, 1, 3)...) // runTool adds --bootstrap-server
			p.brokerCured(1, topic)
		}},
		{"slow-reassignment", "cause/replicationThrottle", "franz-go, classic", "Execute the plan again with a higher `--throttle`", nil, func(p *patient) {
			topic := p.runFloodedApplication(2)
			plan := filepath.Join(p.t.TempDir(), "plan.json")
			p.must(os.WriteFile(plan, fmt.Appendf(nil, `{"version":1,"partitions":[{"topic":%q,"partition":0,"replicas":[2,3]}]}`, topic), 0o600))
			execute := []string{"kafka-reassign-partitions.sh", "--execute", "--reassignment-json-file", plan, "--throttle"}
			p.runTool(append(execute, fmt.Sprint(throttleRate))...)
			p.toldAboutBroker(3, "reassignmentStuck", "--additional")
			p.runTool(append(execute, "50000000", "--additional")...)
			p.brokerCured(3, topic)
		}},
		{"hanging-write", "openTransaction", "franz-go, classic", "Abort the hanging transaction with `kafka-transactions.sh`", nil, func(p *patient) {
			topic := p.runApplicationWith([]kgo.Opt{kgo.FetchIsolationLevel(kgo.ReadCommitted())}, []int32{3})
			id, epoch, err := p.newClient(kgo.TransactionalID("checkout-writer")).ProducerID(p.t.Context())
			p.must(err)
			p.writeOutsideTransaction(topic, 3, id, epoch)
			arguments := strings.Fields(p.told("openTransaction", "describe-producers").match(`describe-producers (--topic \S+ --partition \d+)`))
			producers := p.runTool(slices.Concat([]string{"kafka-transactions.sh", "describe-producers"}, arguments)...)
			start := printed{patient: p, remedy: producers}.match(`\d{13}\s+(\d+)`) // the column after LastTimestamp
			p.runTool(slices.Concat([]string{"kafka-transactions.sh", "abort", "--start-offset", start}, arguments)...)
			p.cured(list(topic))
		}},
	}
}

// toldAboutBroker is like told, for a kind of finding about a broker.
func (p *patient) toldAboutBroker(id int32, kind, phrase string) (found api.Finding) {
	await.Until(p.t, "kraftside prints "+kind, func() error {
		all, err := p.brokerFindings(id)
		for _, found = range all {
			if found.Kind == kind && strings.Contains(found.FullRemedy(), phrase) {
				return nil
			}
			err = errors.Join(err, fmt.Errorf("it finds %q and advises %q", found.Summary, found.FullRemedy()))
		}
		return errors.Join(err, errors.New("the remedy is missing"))
	})
	p.t.Logf("%s: %s FIX: %s", kind, found.Summary, found.FullRemedy())
	return found
}

func (p *patient) brokerFindings(id int32) ([]api.Finding, error) {
	var response struct{ Diagnosis api.Diagnosis }
	err := p.get(fmt.Sprint("/v1/diagnosis?broker=", id), &response)
	return response.Diagnosis.Findings, err
}

// brokerCured checks that a topic's replicas get in sync, and that a broker then has no problem.
func (p *patient) brokerCured(id int32, topic string) {
	p.awaitInSync(p.t, topic)
	p.cured(list(topic))
	all, err := p.brokerFindings(id)
	p.must(err)
	for _, f := range all {
		require.Equal(p.t, "info", f.Severity, f.Summary)
	}
}
