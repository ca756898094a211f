// Package admin serves the read-only Kafka protocol APIs from the sidecar's state, so that tools and dashboards can
// query the sidecar instead of the brokers.
//
// Each API has its own file, named after its API key, so the directory listing shows what is served. Each request is
// served from a single pipeline.View. Only ListOffsets is forwarded to a broker. Other APIs that need a broker's disk,
// and APIs that modify state, are not advertised, and are rejected if a client sends them anyway.
//
// # Design notes
//
//   - Clients connect to the addresses returned by Metadata and FindCoordinator, so every broker is advertised with an
//     address that leads to a sidecar. See Options.
//   - A connection represents one broker if its port or its sidecar identifies that broker, and the whole cluster
//     otherwise. See call.broker. This affects per-broker responses, such as the list of groups.
//   - kgo sends requests even if they are not advertised: when Produce is missing, it assumes that the server reported
//     no versions at all. That is why call.refuse exists.
//   - Authentication is in internal/authn and ACL evaluation in internal/acl. Handlers check call.access.
//   - If the state is older than Options.MaxStaleness, the client gets a retriable error, as it would from a broker
//     whose coordinator is loading.
package admin
