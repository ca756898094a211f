// Package describe words the responses of the HTTP API. Its input is their JSON types, so that the server, the command line and
// notifications say the same about the same data. Names from Kafka are escaped, and the wording may change in any release.
package describe
