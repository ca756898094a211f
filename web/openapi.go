package web

import (
	_ "embed"
	"io"
	"net/http"
)

// openAPIDocument describes the routes and the types of package api. go test ./web/api -rewrite generates it, which
// keeps the generator out of the binary.
//
//go:embed openapi.json
var openAPIDocument string

// openAPI serves /v1/openapi.json.
func openAPI(w http.ResponseWriter, _ *http.Request) error {
	writeJSONHeader(w, http.StatusOK, len(openAPIDocument))
	_, _ = io.WriteString(w, openAPIDocument) // an error means that the client is gone
	return nil
}
