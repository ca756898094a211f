// Package access checks the three access levels against real Kafka, with ACLs that enforce each level (make live SUITE=access).
// The tests need the e2e build tag, Java and Maven.
package access
