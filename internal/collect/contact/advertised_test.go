package contact

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/image"
)

const (
	advertised = "REPLICATION-9091://kafka-0.kafka-brokers:9091, external://[::1]:9094,LOCAL://:9092,OTHER://kafka-0:1"
	protocols  = "REPLICATION-9091:SSL,EXTERNAL:sasl_plaintext, LOCAL:PLAINTEXT"
)

func TestParseAdvertised(t *testing.T) {
	assert.Equal(t, []image.EndPoint{
		{Name: "REPLICATION-9091", Host: "kafka-0.kafka-brokers", Port: 9091, SecurityProtocol: 1},
		{Name: "EXTERNAL", Host: "::1", Port: 9094, SecurityProtocol: 2},
	}, parseAdvertised(advertised, protocols))
}

func FuzzParseAdvertised(f *testing.F) {
	f.Add(advertised, protocols)
	f.Fuzz(func(t *testing.T, listeners, protocols string) {
		for _, e := range parseAdvertised(listeners, protocols) {
			assert.NotEmpty(t, e.Host)
			assert.Contains(t, listeners, e.Host)
		}
	})
}
