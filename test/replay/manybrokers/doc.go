// Package manybrokers runs kraftside against franz-go's mock brokers, with SASL and latency, in simulated time. With -v, the tests
// print the traffic per broker and the age of the data.
package manybrokers
