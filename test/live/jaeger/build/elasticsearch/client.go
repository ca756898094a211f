// Package elasticsearch stands in for the client of Elasticsearch that Jaeger is
// compiled with, and that no test of ours runs: to compile the real one takes a
// quarter of the time that all of Jaeger does.
package elasticsearch

import (
	"errors"
	"net/http"

	"github.com/elastic/go-elasticsearch/v9/esapi"
)

// Config is a stub of the Elasticsearch client configuration, with only the fields that Jaeger sets.
type Config struct {
	Addresses            []string
	Username, Password   string
	DiscoverNodesOnStart bool
	CompressRequestBody  bool
	Header               http.Header
	Transport            http.RoundTripper
}

// Client is a stub of the Elasticsearch client, with only the field that Jaeger reads.
type Client struct{ Indices *esapi.Indices }

// NewClient always returns an error, because this build of Jaeger does not support Elasticsearch.
func NewClient(Config) (*Client, error) {
	return nil, errors.New("this Jaeger was built without Elasticsearch")
}
