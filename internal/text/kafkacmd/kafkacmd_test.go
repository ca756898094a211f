package kafkacmd

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestConnectionFlags(t *testing.T) {
	const args = " --describe --under-min-isr-partitions"
	for to, want := range map[Connection]string{
		{}:                        `kafka-topics.sh --bootstrap-server "$BOOTSTRAP"`,
		{Bootstrap: "kafka:9092"}: `kafka-topics.sh --bootstrap-server kafka:9092`,
		{Bootstrap: "[::1]:9092", ConfigFile: "my client.properties"}: `kafka-topics.sh --bootstrap-server '[::1]:9092' --command-config 'my client.properties'`,
	} {
		assert.Equal(t, want+args, ListUnderMinISR().Line(to))
		assert.Empty(t, Command{}.Line(to))
	}
}

func TestQuoting(t *testing.T) {
	const consumerGroups, configs = "kafka-consumer-groups.sh --bootstrap-server b:1 ", "kafka-configs.sh --bootstrap-server b:1 --alter "
	for _, c := range []struct {
		command Command
		want    string
	}{
		{Group{"billing", "classic"}.Delete(), consumerGroups + `--delete --group billing`},
		{Group{"it's a $group; *", "consumer"}.Delete(), consumerGroups + `--delete --group 'it'\''s a $group; *'`},
		{Group{"two\nlines", "consumer"}.Delete(), consumerGroups + `--delete --group $'two\012lines'`},
		{Group{"-a b", "consumer"}.DeleteOffsets("-t"), consumerGroups + `--delete-offsets --group='-a b' --topic=-t`},
		{Group{"g", "streams"}.DeleteOffsets("t"), `kafka-streams-groups.sh --bootstrap-server b:1 --delete-offsets --group g --input-topic t`},
		{Group{"g", "share"}.DeleteOffsets("t"), ""},
		{Group{"g", "classic"}.ResetOffsets([]Offset{{"-t", 0, 4}, {"u", 1, 7}}),
			`printf '%s\n' '-t,0,4' 'u,1,7' > offsets.csv && ` + consumerGroups + `--reset-offsets --group g --from-file offsets.csv --execute`},
		{SetConfig("cleanup.policy", "compact,delete", Entity{"topics", new("t")}),
			configs + `--entity-type topics --entity-name t --add-config 'cleanup.policy=[compact,delete]'`},
		{SetConfig("consumer_byte_rate", "", Entity{"users", new("CN=a b")}, Entity{Type: "clients"}),
			configs + `--entity-type users --entity-name 'CN=a b' --entity-type clients --entity-default --delete-config consumer_byte_rate`},
	} {
		assert.Equal(t, c.want, c.command.Line(Connection{Bootstrap: "b:1"}))
	}
}
