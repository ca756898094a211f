//go:build node

package node

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/test/harness/await"
)

const brokerLogPort = 9466

// brokerLog checks the UDP path of docs/broker-log.md, and measures the brokers while their sidecars run, are frozen and are dead.
func brokerLog(t *testing.T) {
	awaitLoggedLeave(t, "before")
	client, err := kgo.NewClient(kgo.SeedBrokers(bootstrapAddress))
	require.NoError(t, err)
	defer client.Close()
	signal := func(role string, s syscall.Signal) {
		for _, pod := range brokers {
			require.NoError(t, syscall.Kill(awaitProcess(t, pod, role), s))
		}
	}
	rates := make(map[string][]int)
	measure := func(state string) { rates[state] = append(rates[state], loggedRequests(t, client)) }
	loggedRequests(t, client) // the JVM compiles the path
	for range 3 {
		measure("running")
		signal("supervisor", syscall.SIGSTOP) // it would replace the worker
		signal("worker", syscall.SIGSTOP)
		measure("frozen")
		require.Positive(t, droppedDatagrams(t), "the socket buffer must have overflowed")
		signal("worker", syscall.SIGKILL)
		measure("dead")
		signal("supervisor", syscall.SIGCONT)
		awaitOutput(t, "status --target prod", "3 of 3 responding")
	}
	t.Logf("logged requests per second: %v", rates)
	median := func(state string) int { return slices.Sorted(slices.Values(rates[state]))[1] }
	require.Greater(t, min(median("frozen"), median("dead")), median("running")/2, "an appender that waits would stop the coordinator")
	awaitLoggedLeave(t, "after")
	for _, pod := range brokers {
		require.NotContains(t, must(t, "kubectl", "logs", pod, "-c", "kafka"), "ppender kraftside")
	}
}

// awaitLoggedLeave lets a member join and leave the group payments, and waits until explain quotes the broker on it.
func awaitLoggedLeave(t *testing.T, clientID string) {
	var numAssigned atomic.Int64
	count := func(_ context.Context, _ *kgo.Client, added map[string][]int32) {
		numAssigned.Add(int64(len(added["orders"])))
	}
	member, err := kgo.NewClient(kgo.SeedBrokers(bootstrapAddress), kgo.ConsumerGroup("payments"), kgo.ConsumeTopics("orders"),
		kgo.ClientID(clientID), kgo.OnPartitionsAssigned(count))
	require.NoError(t, err)
	await.True(t, "an assignment", func() bool { return numAssigned.Load() > 0 })
	member.Close()
	awaitOutput(t, "explain payments -o wide --target prod", "left normally", "broker log, ", "Member "+clientID+"-")
}

// loggedRequests sends requests that a coordinator logs for 10 s, one at a time, and returns their rate per second. Each asks for a
// member ID or gives it back, which writes no record and starts no rebalance.
func loggedRequests(t *testing.T, client *kgo.Client) (rate int) {
	const seconds = 10
	join := kmsg.NewPtrJoinGroupRequest()
	join.Group, join.ProtocolType, join.SessionTimeoutMillis, join.RebalanceTimeoutMillis = "payments", "consumer", 10_000, 10_000
	join.Protocols = []kmsg.JoinGroupRequestProtocol{{Name: "cooperative-sticky"}}
	for end := time.Now().Add(seconds * time.Second); time.Now().Before(end); rate += 2 {
		joined, err := join.RequestWith(t.Context(), client)
		require.NoError(t, err)
		require.Equal(t, kerr.MemberIDRequired.Code, joined.ErrorCode)
		leave := kmsg.LeaveGroupRequest{Group: join.Group, Members: []kmsg.LeaveGroupRequestMember{{MemberID: joined.MemberID}}}
		_, err = leave.RequestWith(t.Context(), client)
		require.NoError(t, err)
	}
	return rate / seconds
}

func droppedDatagrams(t *testing.T) (total int) {
	for _, pod := range brokers {
		sockets := must(t, "cat", fmt.Sprintf("/proc/%d/net/udp", awaitProcess(t, pod, "worker")))
		total += captured(t, fmt.Sprintf(`(?m):%X .* (\d+) *$`, brokerLogPort), sockets)
	}
	return total
}
