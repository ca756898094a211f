// Package admin answers the read-only requests of Kafka's protocol from what
// the sidecar knows. So tools and dashboards can ask it instead of the brokers.
//
// There is one file for each API, named by its key, so the directory lists what
// is served. Each request is answered from one pipeline.View. ListOffsets alone is
// passed on to a broker. Other requests that need a broker's disk, or that change
// something, are not advertised. If a client sends one anyway, it is refused.
//
// # Non-obvious
//
//   - Clients connect to the addresses that Metadata and FindCoordinator name. So
//     every broker has an address that leads to a sidecar: see Options.
//   - A connection stands for one broker if its port or its sidecar tells which
//     one, and else for the whole cluster: see call.broker. Some answers are about
//     one broker only, such as the list of its groups, and depend on this.
//   - kgo also sends requests that are not advertised. If Produce is missing, it
//     believes that the server has told no versions at all. That is why refuse exists.
//   - If the state is older than Options.MaxStaleness, the client gets an error after
//     which it tries again. A broker does the same while its coordinator is loading.
package admin
