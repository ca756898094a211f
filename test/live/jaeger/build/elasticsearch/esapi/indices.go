// Package esapi has what Jaeger calls of the requests to Elasticsearch.
package esapi

import (
	"errors"
	"io"
	"net/http"
)

// Indices is a stub of the Elasticsearch index API.
type Indices struct{}

// PutIndexTemplate always returns an error, because the stub has no client.
func (*Indices) PutIndexTemplate(string, io.Reader) (*http.Response, error) {
	return nil, errors.New("this Jaeger was built without Elasticsearch")
}
