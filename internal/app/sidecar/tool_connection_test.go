package sidecar

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/config"
)

func TestPrintedCommandsNeedPropertiesOnlyOnSecuredListeners(t *testing.T) {
	configFile := func(change func(*config.Kafka)) string {
		s := &Sidecar{config: config.Default()}
		change(&s.config.Kafka)
		return s.toolConnection().ConfigFile
	}
	require.Empty(t, configFile(func(*config.Kafka) {}))
	require.Empty(t, configFile(func(k *config.Kafka) { k.TLS.Enabled = config.Off }))
	require.Equal(t, "admin.properties", configFile(func(k *config.Kafka) { k.TLS.Enabled = config.On }))
	require.Equal(t, "admin.properties", configFile(func(k *config.Kafka) { k.SASL.Mechanism = config.Plain }))
}
