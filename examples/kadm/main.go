// Command kadm is an example that queries kraftside's Admin API endpoint with franz-go's kadm. It prints the inputs of the
// KIP-1101 metadata hash, which are the topics' replicas and their racks, and each group's lag and verdict.
//
// Start kraftside demo, and then run:
//
//	go run ./examples/kadm [HOST:PORT]
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func main() {
	address := "127.0.0.1:9192"
	if len(os.Args) > 1 {
		address = os.Args[1]
	}
	if err := run(os.Stdout, address); err != nil {
		fmt.Fprintf(os.Stderr, "query %s: %v\nIs kraftside demo running?\n", address, err)
		os.Exit(1)
	}
}

func run(out io.Writer, address string) error {
	ctx, cancel := context.WithTimeout(context.Background(), 15*time.Second)
	defer cancel()
	client, err := kgo.NewClient(kgo.SeedBrokers(address))
	if err != nil {
		return err
	}
	defer client.Close()
	if err := printMetadata(ctx, out, client); err != nil {
		return err
	}
	return printGroups(ctx, out, client)
}

func printMetadata(ctx context.Context, out io.Writer, client *kgo.Client) error {
	metadata, err := kadm.NewClient(client).Metadata(ctx)
	if err != nil {
		return err
	}
	for _, b := range metadata.Brokers {
		var rack string
		if b.Rack != nil {
			rack = *b.Rack
		}
		fmt.Fprintf(out, "broker %d: rack %q\n", b.NodeID, rack)
	}
	metadata.Topics.FilterInternal()
	for _, t := range metadata.Topics.Sorted() {
		var replicas [][]int32
		for _, p := range t.Partitions.Sorted() {
			replicas = append(replicas, p.Replicas)
		}
		fmt.Fprintf(out, "topic %s: replicas %v\n", t.Topic, replicas)
	}
	return metadata.Topics.Error()
}

func printGroups(ctx context.Context, out io.Writer, client *kgo.Client) error {
	admin := kadm.NewClient(client)
	groups, err := admin.ListGroups(ctx)
	if err != nil {
		return err
	}
	for _, g := range groups.Sorted() {
		lag, lagErr := lagOf(ctx, admin, g.Group)
		verdict, verdictErr := verdictOf(ctx, client, g.Group)
		if err := errors.Join(lagErr, verdictErr); err != nil {
			return fmt.Errorf("group %s: %w", g.Group, err)
		}
		fmt.Fprintf(out, "group %s: %s, %s, lag %d, verdict %s\n", g.Group, g.GroupType, g.State, lag, verdict)
	}
	return nil
}

// lagOf returns the number of messages between a group's committed offsets and the log end offsets.
func lagOf(ctx context.Context, admin *kadm.Client, group string) (lag int64, err error) {
	committed, err := admin.FetchOffsets(ctx, group)
	if err != nil || len(committed) == 0 {
		return 0, err
	}
	ends, err := admin.ListEndOffsets(ctx, committed.Partitions().Topics()...)
	committed.Each(func(c kadm.OffsetResponse) {
		if end, ok := ends.Lookup(c.Topic, c.Partition); ok && c.At >= 0 {
			lag += end.Offset - c.At
		}
	})
	return lag, errors.Join(err, committed.Error(), ends.Error())
}

// verdictOf returns the result of comparing a group's stored hash with the metadata. kraftside reports it as a group config,
// which kadm has no method for. A sidecar reports it only with admin.synthetic-configs.
func verdictOf(ctx context.Context, client *kgo.Client, group string) (string, error) {
	request := kmsg.NewPtrDescribeConfigsRequest()
	request.Resources = []kmsg.DescribeConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: group,
		ConfigNames: []string{"kraftside.metadata.hash.verdict"},
	}}
	response, err := request.RequestWith(ctx, client)
	if err != nil {
		return "", err
	}
	for _, r := range response.Resources {
		if err := kerr.ErrorForCode(r.ErrorCode); err != nil {
			return "", err
		}
		if len(r.Configs) > 0 && r.Configs[0].Value != nil {
			return *r.Configs[0].Value, nil
		}
	}
	return "not reported", nil
}
