//go:build unix

package scenarios

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/test/harness/groupmember"
)

// franzGoMember is the environment variable that makes the test binary run as a franz-go group member, so that the
// member can be killed. Its value is the bootstrap servers, the group and the client ID, separated by spaces.
const franzGoMember = "KRAFTSIDE_TEST_MEMBER"

func TestMain(m *testing.M) {
	if args := strings.Fields(os.Getenv(franzGoMember)); len(args) == 3 {
		beMember(args[0], args[1], args[2])
		return
	}
	os.Exit(m.Run())
}

// beMember runs a franz-go group member that is controlled through stdin. It supports a subset of the librdkafka
// member's commands.
func beMember(bootstrap, group, client string) {
	opts := []kgo.Opt{
		kgo.SeedBrokers(strings.Split(bootstrap, ",")...), kgo.ConsumerGroup(group), kgo.ClientID(client),
		kgo.SessionTimeout(session), kgo.HeartbeatInterval(time.Second), kgo.MetadataMaxAge(time.Second), kgo.MetadataMinAge(100 * time.Millisecond),
	}
	var member *groupmember.Member
	j := journal{to: io.Discard}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		words := strings.Fields(lines.Text())
		switch words[0] {
		case "instance":
			opts = append(opts, kgo.InstanceID(words[1]))
		case "defaults":
			opts = append(opts, kgo.SessionTimeout(45*time.Second), kgo.HeartbeatInterval(3*time.Second))
		case "commit-interval":
			interval, err := time.ParseDuration(words[1])
			if err != nil {
				fmt.Println("error", err)
				continue
			}
			opts = append(opts, kgo.AutoCommitInterval(interval))
		case "read-committed":
			opts = append(opts, kgo.FetchIsolationLevel(kgo.ReadCommitted()))
		case "block-rebalances": // the member never calls AllowRebalance
			opts = append(opts, kgo.BlockRebalanceOnPoll())
		case "no-commits":
			opts = append(opts, kgo.DisableAutoCommit())
		case "consumer-protocol":
			opts = append(opts, kgo.ServerSideBalancer())
		case "journal":
			if err := j.open(words[1], words[2]); err != nil {
				fmt.Println("error", err)
				continue
			}
			opts = append(opts, kgo.OnPartitionsAssigned(j.assigned))
		case "start":
			var err error
			if member, err = groupmember.Start(j.handle, append(opts, kgo.ConsumeTopics(words[1:]...))...); err != nil {
				fmt.Println("error", err)
				continue
			}
		case "stop":
			member.Close()
		default:
			fmt.Println("error", strconv.Quote(words[0]), "is not known")
			continue
		}
		fmt.Println("ok")
	}
}

// journal is the log to which a member writes its assignments and processed messages. work is the simulated processing
// time per message.
type journal struct {
	to   io.Writer
	work time.Duration
}

func (j *journal) open(file, workMs string) (err error) {
	if j.work, err = time.ParseDuration(workMs + "ms"); err == nil {
		j.to, err = os.Create(file)
	}
	return err
}

func (j *journal) assigned(_ context.Context, _ *kgo.Client, topics map[string][]int32) {
	for _, partitions := range topics {
		for _, p := range partitions {
			fmt.Fprintln(j.to, time.Now().UnixMilli(), p, 0)
		}
	}
}

func (j *journal) handle(_ context.Context, _ *kgo.Client, r *kgo.Record) {
	fmt.Fprintln(j.to, time.Now().UnixMilli(), r.Partition, r.Timestamp.UnixMilli())
	<-time.After(j.work)
}
