package command

import (
	"net"
	"reflect"
	"regexp"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/kafka"
)

// Other processes may own the recorded cluster's addresses, so the demo's Admin API endpoint must return only its own.
func TestDemoReturnsOnlyItsOwnAddress(t *testing.T) {
	own := demoBootstrap.FindStringSubmatch(startDemoWith(t, demoFlags{}).nextSteps)[1]
	client, err := kgo.NewClient(kgo.SeedBrokers(own))
	require.NoError(t, err)
	defer client.Close()
	endpoint := client.SeedBrokers()[0]

	quorum := kmsg.NewPtrDescribeQuorumRequest()
	quorum.Topics = []kmsg.DescribeQuorumRequestTopic{{Topic: kafka.MetadataTopic, Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{}}}}
	groups := []string{"mailer", "billing", "payments"}
	requests := map[int16]kmsg.Request{}
	for _, q := range []kmsg.Request{
		quorum,
		kmsg.NewPtrMetadataRequest(),
		&kmsg.DescribeClusterRequest{EndpointType: 1, IncludeFencedBrokers: true},
		&kmsg.FindCoordinatorRequest{CoordinatorKeys: groups},
		&kmsg.StreamsGroupDescribeRequest{Groups: groups},
	} {
		requests[q.Key()] = q
	}
	served, err := kmsg.NewPtrApiVersionsRequest().RequestWith(t.Context(), endpoint)
	require.NoError(t, err)
	for _, api := range served.ApiKeys {
		if hasPort(reflect.TypeOf(kmsg.ResponseForKey(api.ApiKey))) {
			require.Contains(t, requests, api.ApiKey, "%s returns addresses; add a request for it", kmsg.NameForKey(api.ApiKey))
		}
	}
	var found []string
	for key, q := range requests {
		response, err := endpoint.Request(t.Context(), q)
		require.NoError(t, err)
		for _, address := range addressesIn(reflect.ValueOf(response).Elem()) {
			require.Equal(t, own, address, kmsg.NameForKey(key))
			found = append(found, address)
		}
		if r, ok := response.(*kmsg.DescribeQuorumResponse); ok {
			require.NotEmpty(t, r.Nodes)
		}
	}
	require.Len(t, found, 9, "three brokers twice, and three coordinators")

	configs := kmsg.NewPtrDescribeConfigsRequest()
	configs.Resources = []kmsg.DescribeConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: "1"}}
	described, err := configs.RequestWith(t.Context(), endpoint)
	require.NoError(t, err)
	require.NotEmpty(t, described.Resources[0].Configs)
	for _, c := range described.Resources[0].Configs {
		if c.Value != nil {
			require.NotRegexp(t, `:\d{4,5}\b`, *c.Value, c.Name)
		}
	}
}

// A printed command changes a cluster, so it must not reach whatever now listens on a recorded address.
func TestDemoCommandsNameNoBroker(t *testing.T) {
	d := startDemoWith(t, demoFlags{})
	server := " --server " + demoURL.FindString(d.nextSteps)
	outputs := map[string]string{"demo": d.story}
	for _, line := range []string{"explain mailer", "explain mailer -o json", "report mailer"} {
		outputs[line] = runLine(line + server).stdout
	}
	for line, output := range outputs {
		addresses := regexp.MustCompile(`--bootstrap-server (\S+)`).FindAllStringSubmatch(output, -1)
		require.NotEmpty(t, addresses, line)
		for _, address := range addresses {
			require.Equal(t, "HOST:PORT", address[1], line)
		}
	}
}

// hasPort reports whether a response type has a Port field at any depth.
func hasPort(t reflect.Type) bool {
	switch t.Kind() {
	case reflect.Pointer, reflect.Slice:
		return hasPort(t.Elem())
	case reflect.Struct:
		for f := range t.Fields() {
			if f.Name == "Port" || hasPort(f.Type) {
				return true
			}
		}
	}
	return false
}

// addressesIn returns each HOST:PORT in a response.
func addressesIn(v reflect.Value) (all []string) {
	switch v.Kind() {
	case reflect.Slice:
		for i := range v.Len() {
			all = append(all, addressesIn(v.Index(i))...)
		}
	case reflect.Struct:
		if host, port := v.FieldByName("Host"), v.FieldByName("Port"); port.IsValid() && host.String() != "" {
			all = append(all, net.JoinHostPort(host.String(), strconv.FormatInt(port.Convert(reflect.TypeFor[int64]()).Int(), 10)))
		}
		for _, field := range v.Fields() {
			all = append(all, addressesIn(field)...)
		}
	}
	return all
}
