// Package reports reproduces publicly reported group problems with real clients on a real Kafka cluster, and compares
// the headline of `kraftside explain` with the expected headline. The tests take minutes, so they are run explicitly,
// with `make reports`. `make trial` does the same for reports of groups that are stuck, behind, re-reading or skipping.
// `make costs` and `make findings` use the same clients to check rebalance costs and findings.
package reports
