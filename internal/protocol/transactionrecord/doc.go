// Package transactionrecord defines the records of the transaction coordinator's log, __transaction_state, as Go
// structs with codecs for every version in Kafka 4.0 to 4.4. It has the same API and contract as groups/record.
package transactionrecord
