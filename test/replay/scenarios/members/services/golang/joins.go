package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"net"
	"os"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// joinLate imitates a client that retries MEMBER_ID_REQUIRED like any other error, and uses the assigned member ID only
// after it has expired.
func joinLate(ctx context.Context) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(bootstrap), kgo.ClientID(group))
	if err != nil {
		return err
	}
	defer client.Close()
	for attempt := 1; attempt <= 6 && ctx.Err() == nil; attempt++ {
		assigned, _ := join(ctx, client, "") // the error is MEMBER_ID_REQUIRED
		for range 3 {
			time.Sleep(3 * time.Second)
			_, _ = join(ctx, client, "")
		}
		_, err := join(ctx, client, assigned)
		log.Printf("unable to join consumer group %s (attempt %d of 6): %v", group, attempt, err)
	}
	return errors.New("exhausted the retries to join the group")
}

// join sends one JoinGroup request, and returns the member ID of the response.
func join(ctx context.Context, client *kgo.Client, memberID string) (string, error) {
	subscription := kmsg.ConsumerMemberMetadata{Topics: []string{topic}}
	request := kmsg.JoinGroupRequest{
		Group: group, MemberID: memberID, SessionTimeoutMillis: 6000, RebalanceTimeoutMillis: 60000, ProtocolType: "consumer",
		Protocols: []kmsg.JoinGroupRequestProtocol{{Name: "roundrobin", Metadata: subscription.AppendTo(nil)}},
	}
	response, err := request.RequestWith(ctx, client)
	if err != nil {
		return "", err
	}
	return response.MemberID, kerr.ErrorForCode(response.ErrorCode)
}

// joinTimeout is how long abandonJoins waits for an assignment, and joinInterval the time between its attempts. With a session
// timeout of 30 s, each rebalance then ends between two attempts, so that two members fail as reliably as a large group.
const joinTimeout, joinInterval = 8 * time.Second, 15 * time.Second

// abandonJoins imitates a client that drops its connections if a join takes too long, and then joins as a new member.
func abandonJoins(ctx context.Context) error {
	for attempts := time.Tick(joinInterval); ctx.Err() == nil; <-attempts {
		if err := consumeIfJoined(ctx); !errors.Is(err, os.ErrDeadlineExceeded) {
			return err
		}
		log.Printf("could not join group %s: read from %s: %v", group, bootstrap, os.ErrDeadlineExceeded)
	}
	return nil
}

func consumeIfJoined(ctx context.Context) error {
	connected, disconnect := context.WithCancel(context.Background())
	dial := func(_ context.Context, network, address string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(connected, network, address)
		if err == nil {
			context.AfterFunc(connected, func() { conn.Close() })
		}
		return conn, err
	}
	assigned := make(chan struct{})
	markAssigned := sync.OnceFunc(func() { close(assigned) })
	client, err := kgo.NewClient(append(franzGoOptions(),
		kgo.ClientID(fmt.Sprint(group, "-", os.Getpid())), kgo.Dialer(dial), kgo.RequestRetries(0), kgo.Balancers(kgo.RangeBalancer()),
		kgo.OnPartitionsAssigned(func(context.Context, *kgo.Client, map[string][]int32) { markAssigned() }))...)
	defer disconnect()
	if err != nil {
		return err
	}
	defer client.Close()
	select {
	case <-assigned:
	case <-time.After(joinTimeout):
		disconnect() // so that the member cannot leave the group
		time.Sleep(200 * time.Millisecond)
		return os.ErrDeadlineExceeded
	}
	for ctx.Err() == nil {
		client.PollRecords(ctx, 1).EachRecord(func(r *kgo.Record) { handleRecord(ctx, client, r) })
	}
	return nil
}
