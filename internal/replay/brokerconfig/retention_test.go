package brokerconfig

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/image"
)

func TestRetentionFromStaticConfig(t *testing.T) {
	hours := Config{Name: "log.retention.hours", Value: "168"}
	for want, reported := range map[Retention][]Config{
		{Ms: -1, Bytes: -1}:                nil,
		{Ms: 604_800_000, Bytes: -1}:       {hours},
		{Ms: 120_000, Bytes: -1}:           {hours, {Name: "log.retention.minutes", Value: "2"}},
		{Ms: -1, Bytes: 500}:               {hours, {Name: "log.retention.ms", Value: "-1"}, {Name: "log.retention.bytes", Value: "500"}},
		{Ms: -1, Bytes: -1, Compact: true}: {hours, {Name: "log.cleanup.policy", Value: "compact"}},
	} {
		require.Equal(t, want, Configs{Log: image.Empty().Configs(), Told: new(Told).With(1, reported)}.Retention("orders", 1))
	}
}

func TestLocalRetention(t *testing.T) {
	const tiered, total = "remote.storage.enable=true ", " retention.ms=900 retention.bytes=-1"
	for settings, want := range map[string]Retention{
		"local.retention.ms=5" + total:                                       {Ms: 900, Bytes: -1},
		tiered + "local.retention.ms=5 local.retention.bytes=7" + total:      {Ms: 5, Bytes: 7, Tiered: true},
		tiered + "local.retention.ms=-2 local.retention.bytes=-2" + total:    {Ms: 900, Bytes: -1, Tiered: true},
		tiered + "local.retention.ms=5 remote.log.copy.disable=true" + total: {Ms: 900, Bytes: -1, Tiered: true},
		tiered + total:             {Ms: 60, Bytes: -1, Tiered: true},
		tiered + "retention.ms=10": {Ms: 10, Bytes: -1, Tiered: true},
	} {
		b := image.NewBuilder(image.Empty())
		for setting := range strings.FieldsSeq(settings) {
			name, value, _ := strings.Cut(setting, "=")
			b.SetConfig(image.Config{Type: image.TopicConfig, Name: "orders", Key: name, Value: value})
		}
		told := new(Told).With(1, []Config{{Name: "log.local.retention.ms", Value: "60"}})
		require.Equal(t, want, Configs{Log: b.Build(image.Provenance{}).Configs(), Told: told}.LocalRetention("orders", 1), settings)
	}
}
