package web

import (
	"compress/gzip"
	_ "embed"
	"fmt"
	"io"
	"net/http"
	"strings"
)

// compressedOpenAPI is openapi.json, which describes the routes and the types of package api. go test ./web/api -rewrite generates
// both files, which keeps the generator out of the binary.
//
//go:embed openapi.json.gz
var compressedOpenAPI string

// openAPI serves /v1/openapi.json.
func openAPI(w http.ResponseWriter, _ *http.Request) error {
	in, err := gzip.NewReader(strings.NewReader(compressedOpenAPI))
	if err != nil {
		return fmt.Errorf("open the OpenAPI document: %w", err)
	}
	document, err := io.ReadAll(in)
	if err != nil {
		return fmt.Errorf("read the OpenAPI document: %w", err)
	}
	writeJSONHeader(w, http.StatusOK, len(document))
	_, _ = w.Write(document) // an error means that the client is gone
	return nil
}
