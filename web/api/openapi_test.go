//go:build !race

// The generator starts no goroutines, so race builds skip it and do not have to compile kin-openapi.

package api_test

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"flag"
	"os"
	"reflect"
	"strconv"
	"strings"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/web/api"
)

// openAPIFile is embedded by package web, whose tests check it against the server's routes and responses.
const openAPIFile = "../../internal/serve/web/openapi.json"

// TestOpenAPIIsCurrent compares the committed document with the generated one, or replaces it with -rewrite.
func TestOpenAPIIsCurrent(t *testing.T) {
	want, err := json.MarshalIndent(newDocument(t), "", "\t")
	require.NoError(t, err)
	want = append(want, '\n')
	if flag.Lookup("rewrite").Value.String() == "true" {
		require.NoError(t, os.WriteFile(openAPIFile, want, 0o644))
		var compressed bytes.Buffer
		out := gzip.NewWriter(&compressed)
		_, err := out.Write(want)
		require.NoError(t, errors.Join(err, out.Close()))
		require.NoError(t, os.WriteFile(openAPIFile+".gz", compressed.Bytes(), 0o644))
	}
	got, err := os.ReadFile(openAPIFile)
	require.NoError(t, err)
	require.True(t, string(want) == string(got), "%s is out of date; run go test ./web/api -rewrite", openAPIFile)
}

func TestOpenAPIIsValid(t *testing.T) {
	doc, err := openapi3.NewLoader().LoadFromFile(openAPIFile)
	require.NoError(t, err)
	require.NoError(t, doc.Validate(t.Context()))
}

const overview = "The read-only API of a kraftside instance. Any instance responds for the whole cluster by querying " +
	"its peers. Check `missing`, `loading` and `notCurrent` before you treat an empty result as a fact.\n\n" +
	"Releases add fields and enumerated values, so clients must ignore the ones that they do not know. " +
	"Human-readable text may be reworded. Fields that end in `Ms` are durations in milliseconds, and 64-bit hashes " +
	"are signed decimal strings. Every GET route also accepts HEAD, and unknown query parameters are ignored.\n\n" +
	"By default, clients on the instance's host need no credentials if they run as root or as the instance's user. " +
	"See `http.trust-loopback` and `http.allow-anonymous`."

func newDocument(t *testing.T) *openapi3.T {
	s := newSchemas(t)
	doc := &openapi3.T{
		OpenAPI: "3.1.0",
		Info: &openapi3.Info{
			Title: "kraftside HTTP API", Version: "v1", Description: overview,
			License: &openapi3.License{Name: "Apache-2.0"},
		},
		ExternalDocs: &openapi3.ExternalDocs{URL: "https://github.com/kraftside/kraftside/blob/main/docs/http.md"},
		Paths:        openapi3.NewPaths(),
		// The empty requirement stands for local and anonymous clients.
		Security: openapi3.SecurityRequirements{{"bearerToken": {}}, {"clientCertificate": {}}, {}},
		Components: &openapi3.Components{
			Schemas: s.components, Responses: openapi3.ResponseBodies{},
			Headers: openapi3.Headers{
				"Kraftside-Cluster":  header("The Kafka cluster ID, once it is known."),
				"Kraftside-Protocol": header("The version by which sidecars and the command line recognize an incompatible release."),
				"Kraftside-Broker":   header("The ID of the instance's local broker, if it has one."),
			},
			SecuritySchemes: openapi3.SecuritySchemes{
				"bearerToken": {Value: &openapi3.SecurityScheme{
					Type: "http", Scheme: "bearer", Description: "Any line of `http.token-file`.",
				}},
				"clientCertificate": {Value: &openapi3.SecurityScheme{
					Type: "mutualTLS", Description: "A certificate signed by a CA in `http.tls.client-ca-file`.",
				}},
			},
		},
	}
	for _, r := range routes(s) {
		method, path, _ := strings.Cut(r.pattern, " ")
		doc.AddOperation(path, method, r.operation(s, doc.Components))
	}
	require.Empty(t, s.enums, "these enumerations belong to no field")
	return doc
}

// route describes one operation.
type route struct {
	pattern     string // method and path
	id, tag     string
	summary     string
	description string
	parameters  []*openapi3.Parameter
	body        any              // a value of the request's type, or nil
	response    any              // a value of the JSON response's type, or nil if content is set
	content     openapi3.Content // for responses that are not generated from a type
	failures    map[int]string   // descriptions of the errors that are specific to the route, by status
}

func (r *route) operation(s *schemas, c *openapi3.Components) *openapi3.Operation {
	o := &openapi3.Operation{
		OperationID: r.id, Tags: []string{r.tag}, Summary: r.summary, Description: r.description,
		Responses: openapi3.NewResponsesWithCapacity(0),
	}
	for _, p := range r.parameters {
		o.AddParameter(p)
	}
	if r.body != nil {
		body := openapi3.NewRequestBody().WithRequired(true).WithJSONSchemaRef(s.of(reflect.TypeOf(r.body)))
		o.RequestBody = &openapi3.RequestBodyRef{Value: body}
	}
	ok := openapi3.NewResponse().WithDescription("Success.").WithContent(r.content)
	if r.response != nil {
		ok.WithJSONSchemaRef(s.of(reflect.TypeOf(r.response)))
	}
	o.AddResponse(200, ok)
	for status, description := range r.failures {
		o.AddResponse(status, jsonResponse(description, s.of(reflect.TypeFor[api.Error]())))
	}
	r.addSharedResponses(o, s, c)
	if strings.Contains(r.pattern, " /v1/") {
		ok.Headers = openapi3.Headers{}
		for name := range c.Headers {
			ok.Headers[name] = &openapi3.HeaderRef{Ref: "#/components/headers/" + name}
		}
	} else {
		o.Security = &openapi3.SecurityRequirements{}
	}
	return o
}

// addSharedResponses adds the errors that do not depend on the route's handler.
func (r *route) addSharedResponses(o *openapi3.Operation, s *schemas, c *openapi3.Components) {
	add := func(status int, name string, response *openapi3.Response, headers openapi3.Headers) {
		response.Headers = headers
		c.Responses[name] = &openapi3.ResponseRef{Value: response}
		o.Responses.Set(strconv.Itoa(status), &openapi3.ResponseRef{Ref: "#/components/responses/" + name})
	}
	failure, notReady := s.of(reflect.TypeFor[api.Error]()), s.of(reflect.TypeFor[readiness]())
	add(405, "MethodNotAllowed", jsonResponse("`methodNotAllowed`: the route does not accept this method.", failure),
		openapi3.Headers{"Allow": header("The accepted methods.")})
	add(500, "Internal", jsonResponse("`internal`: a bug in kraftside.", failure), nil)
	if r.pattern == "GET /healthz" {
		return
	}
	if !strings.Contains(r.pattern, " /v1/") {
		add(503, "NotReady", jsonResponse("The instance is not ready. Routes other than `/readyz` return this only "+
			"while the instance is waiting for a usable configuration, or its worker is not running.", notReady), nil)
		return
	}
	add(401, "Unauthorized", jsonResponse("`unauthorized`: the bearer token is missing or invalid.", failure),
		openapi3.Headers{"WWW-Authenticate": header("The Bearer challenge.")})
	add(403, "Forbidden",
		jsonResponse("`forbidden`: credentials are required, and no token file is configured.", failure), nil)
	add(503, "Unavailable", jsonResponse("The error code is one of:\n\n"+
		"- `busy`: too many requests or event streams are open.\n"+
		"- `loading`: the required data is unknown or outdated.\n"+
		"- `incomplete`: an instance or broker that may have the data did not respond.\n\n"+
		"While the instance is waiting for a usable configuration, or its worker is not running, the body is the same "+
		"as on `/readyz`.",
		openapi3.NewSchemaRef("", &openapi3.Schema{OneOf: openapi3.SchemaRefs{failure, notReady}})),
		openapi3.Headers{"Retry-After": header("The number of seconds to wait, if the code is `busy`.")})
}

func jsonResponse(description string, schema *openapi3.SchemaRef) *openapi3.Response {
	return openapi3.NewResponse().WithDescription(description).WithJSONSchemaRef(schema)
}

func header(description string) *openapi3.HeaderRef {
	return &openapi3.HeaderRef{Value: &openapi3.Header{
		Description: description, Schema: openapi3.NewStringSchema().NewRef()}}
}
