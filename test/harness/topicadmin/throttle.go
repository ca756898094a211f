package topicadmin

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
)

// Throttle limits the replication of a topic from its current replicas to its new ones, as kafka-reassign-partitions.sh
// --throttle does. It sets the rate on the given brokers, which must be running.
func Throttle(ctx context.Context, admin *kadm.Client, topic string, current, targets [][]int32, bytesPerSecond int, brokers []int32) error {
	var leaders, followers []string
	for partition, replicas := range current {
		for _, id := range replicas {
			leaders = append(leaders, fmt.Sprintf("%d:%d", partition, id))
		}
		for _, id := range targets[partition] {
			if !slices.Contains(replicas, id) {
				followers = append(followers, fmt.Sprintf("%d:%d", partition, id))
			}
		}
	}
	err := firstError(admin.AlterTopicConfigs(ctx, alterations(kadm.SetConfig, map[string]string{
		"leader.replication.throttled.replicas":   strings.Join(leaders, ","),
		"follower.replication.throttled.replicas": strings.Join(followers, ","),
	}), topic))
	if err != nil {
		return err
	}
	return alterRates(ctx, admin, kadm.SetConfig, bytesPerSecond, brokers)
}

// RemoveThrottle deletes the rate that Throttle has set on the given brokers.
func RemoveThrottle(ctx context.Context, admin *kadm.Client, brokers []int32) error {
	return alterRates(ctx, admin, kadm.DeleteConfig, 0, brokers)
}

func alterRates(ctx context.Context, admin *kadm.Client, op kadm.IncrementalOp, bytesPerSecond int, brokers []int32) error {
	rate := strconv.Itoa(bytesPerSecond)
	rates := alterations(op, map[string]string{"leader.replication.throttled.rate": rate, "follower.replication.throttled.rate": rate})
	return firstError(admin.AlterBrokerConfigs(ctx, rates, brokers...))
}

func alterations(op kadm.IncrementalOp, values map[string]string) (all []kadm.AlterConfig) {
	for _, name := range slices.Sorted(maps.Keys(values)) {
		all = append(all, kadm.AlterConfig{Op: op, Name: name, Value: new(values[name])})
	}
	return all
}

func firstError(responses kadm.AlterConfigsResponses, err error) error {
	if err != nil {
		return err
	}
	for _, response := range responses {
		if response.Err != nil {
			return fmt.Errorf("alter the configuration of %s: %w: %s", response.Name, response.Err, response.ErrMessage)
		}
	}
	return nil
}
