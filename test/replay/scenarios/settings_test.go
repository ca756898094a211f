//go:build unix

package scenarios

import (
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/image"
)

const (
	configOfTopic  = kmsg.ConfigResourceTypeTopic
	configOfBroker = kmsg.ConfigResourceTypeBroker
	configOfGroup  = kmsg.ConfigResourceType(image.GroupConfig)
)

// configure sets a dynamic config. An empty broker name means all brokers.
func (s *reproduction) configure(kind kmsg.ConfigResourceType, name, key, value string) {
	request := kmsg.NewPtrIncrementalAlterConfigsRequest()
	request.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kind, ResourceName: name, Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: key, Value: &value}},
	}}
	response, err := request.RequestWith(s.t.Context(), s.client.Broker(witness))
	s.must(err)
	s.must(kerr.ErrorForCode(response.Resources[0].ErrorCode))
}

// limitFetches sets the consumer_byte_rate quota of a user or a client ID.
func (s *reproduction) limitFetches(entity, name string, bytesPerSecond float64) {
	altered, err := s.Admin().AlterClientQuotas(s.t.Context(), []kadm.AlterClientQuotaEntry{{
		Entity: kadm.ClientQuotaEntity{{Type: entity, Name: &name}},
		Ops:    []kadm.AlterClientQuotaOp{{Key: "consumer_byte_rate", Value: bytesPerSecond}},
	}})
	s.must(err)
	s.must(altered[0].Err)
}

// mayRead returns a builder for ACLs that allow a user to read. The caller adds the resources.
func mayRead(user string) *kadm.ACLBuilder {
	return readACLs().Allow("User:" + user).AllowHosts("*")
}

func readACLs() *kadm.ACLBuilder {
	return kadm.NewACLs().Operations(kadm.OpRead).ResourcePatternType(kadm.ACLPatternLiteral)
}

func (s *reproduction) createACLs(acls *kadm.ACLBuilder) {
	results, err := s.Admin().CreateACLs(s.t.Context(), acls)
	s.must(err)
	for _, r := range results {
		s.must(r.Err)
	}
}

func (s *reproduction) deleteACLs(acls *kadm.ACLBuilder) {
	results, err := s.Admin().DeleteACLs(s.t.Context(), acls)
	s.must(err)
	for _, r := range results {
		require.NotEmpty(s.t, r.Deleted, r.Err)
	}
}
