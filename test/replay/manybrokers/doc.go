// Package manybrokers runs kraftside against franz-go's mock brokers, with SASL and latency, in simulated time. With -v, the tests
// print the traffic per broker, the age of the data, and the cost of an idle instance.
package manybrokers
