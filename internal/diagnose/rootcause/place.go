package rootcause

// Place says where a fault lies, and therefore whom to wake. Released names are API.
type Place string

// These are the places.
const (
	InCluster              Place = "cluster"              // the brokers, or the ACLs, quotas and settings that they enforce
	InApplication          Place = "application"          // the consumers, their settings, or what their handlers call
	InApplicationOrNetwork Place = "applicationOrNetwork" // the same, or the path from the consumers to the brokers
	InTraffic              Place = "traffic"              // the producers: their rate, their keys or their transactions
	UnknownPlace           Place = "unknown"
)

// Sentence states the place. It returns "" for a value that this release does not know.
func (p Place) Sentence() string {
	return map[Place]string{
		InCluster: "In the cluster.", InApplication: "In the application.", InTraffic: "In the traffic from the producers.",
		InApplicationOrNetwork: "In the application or its network.", UnknownPlace: "Unknown.",
	}[p]
}
