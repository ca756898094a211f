package alerts

import "github.com/kraftside/kraftside/internal/diagnose"

// These are the key kinds that several findings share. Stored alerts and the IDs in webhook messages depend on them.
const (
	brokerDown = "brokerDown"
	// underMinISR identifies the critical alert for replicas that running brokers lack. A cluster has only one.
	underMinISR = "underMinIsr"
	// underReplicated identifies a warning about such replicas.
	underReplicated = "underReplicated"
)

// keyKind returns the kind in the key of the alert for a finding about a broker, a topic or the cluster. Findings that describe
// stages or views of one problem have the same key, so that the problem is one alert although its finding changes.
func keyKind(kind diagnose.Kind, severity diagnose.Severity) string {
	isAboutReplication := kind.Problem() == "replication"
	switch {
	case kind.Problem() == brokerDown, kind == "brokersDown", kind == "brokersUnstable":
		return brokerDown
	case kind == "offlinePartitions":
		return "partitionsOffline"
	case kind == "underMinIsrPartitions", severity == diagnose.Critical && (isAboutReplication || kind == "reassignmentStuck"):
		return underMinISR
	case isAboutReplication:
		return underReplicated
	}
	return string(kind)
}
