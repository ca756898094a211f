package contact

import (
	"slices"
	"strings"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/pipeline"
)

// securityProtocols lists Kafka's security protocols in the order of their IDs.
var securityProtocols = []string{"PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"}

// endPointsOf returns the listeners that a broker advertises. Polled metadata has only the one that kraftside uses, so the others come
// from the broker's config, if it may be read.
func endPointsOf(v *pipeline.View, b *image.Broker) []image.EndPoint {
	if !v.Image.Provenance().Polled() || len(b.EndPoints) != 1 || v.BrokerConfigs.By(b.ID) == nil {
		return b.EndPoints
	}
	value := func(name string) string {
		if all := v.BrokerConfigs.Of(b.ID, name); len(all) > 0 {
			return all[0].Value
		}
		return ""
	}
	all := parseAdvertised(value("advertised.listeners"), value("listener.security.protocol.map"))
	isPolled := func(e image.EndPoint) bool { return e.Host == b.EndPoints[0].Host && e.Port == b.EndPoints[0].Port }
	if !slices.ContainsFunc(all, isPolled) { // the config is outdated, or a proxy rewrites the addresses
		return b.EndPoints
	}
	return all
}

// parseAdvertised omits the listeners that lack a host or a known protocol.
func parseAdvertised(listeners, protocols string) (all []image.EndPoint) {
	protocolOf := make(map[string]string)
	for entry := range strings.SplitSeq(strings.ToUpper(protocols), ",") {
		name, protocol, _ := strings.Cut(entry, ":")
		protocolOf[strings.TrimSpace(name)] = strings.TrimSpace(protocol)
	}
	for _, l := range brokerconfig.ParseListeners(listeners) {
		if protocol := slices.Index(securityProtocols, protocolOf[l.Name]); l.Host != "" && protocol >= 0 {
			all = append(all, image.EndPoint{Name: l.Name, Host: l.Host, Port: l.Port, SecurityProtocol: int16(protocol)})
		}
	}
	return all
}
