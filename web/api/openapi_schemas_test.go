//go:build !race

package api_test

import (
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/getkin/kin-openapi/openapi3gen"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/internal/answer/groupfilter"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/facts/health"
	"github.com/kraftside/kraftside/internal/platform/fault"
	"github.com/kraftside/kraftside/internal/whatif"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/topichash"
	"github.com/kraftside/kraftside/web/api"
)

// schemas converts Go types to OpenAPI schemas. openapi3gen derives their structure, and schemas adds what reflection
// does not reveal: descriptions, enumerations, and this package's rules for null and absent fields.
//
// Objects do not forbid additional properties, because later releases add fields. The tests in package web forbid them
// when they validate responses.
type schemas struct {
	t          *testing.T
	source     *source
	components openapi3.Schemas
	types      map[string]reflect.Type // by component name
	enums      map[string][]string     // by Type.Field; an entry is removed when it is used
	used       map[string][]string     // the removed entries, because embedded fields are visited repeatedly
}

func newSchemas(t *testing.T) *schemas {
	s := &schemas{
		t: t, source: newSource(t), components: openapi3.Schemas{}, types: map[string]reflect.Type{},
		enums: map[string][]string{}, used: map[string][]string{},
	}
	s.listEnums()
	return s
}

// listEnums lists the enumerated fields whose Go type is a plain string. A field with a named string type needs no
// entry, because the constants of that type are its values.
func (s *schemas) listEnums() {
	add := func(values []string, fields ...string) {
		for _, f := range fields {
			s.enums[f] = values
		}
	}
	of := func(v any) []string { return s.source.constants(reflect.TypeOf(v)) }
	var memberStates, anomalies, lagStates []string
	for _, state := range lag.States {
		lagStates = append(lagStates, state.String())
	}
	for state := range groups.MemberUnknown + 1 {
		memberStates = append(memberStates, state.String())
	}
	for kind := groups.AnomalyKind(0); !strings.HasPrefix(kind.String(), "anomaly "); kind++ {
		anomalies = append(anomalies, kind.String())
	}
	add(groupfilter.Types(), "Group.Type", "Summary.Type", "Rebalance.Type", "OpenRebalance.Type", "Gap.Type", "SetOff.Type",
		"BusyGroup.Type", "Prediction.Type")
	add(groupfilter.States(), "Group.State", "Summary.State")
	add(memberStates, "Member.State")
	add(anomalies, "Anomaly.Kind")
	add(lagStates, "Lag.State")
	add(of(topichash.Verdict("")), "MetadataHash.Verdict", "HashChange.Verdict", "Summary.Verdict")
	add(of(metadatalog.ProblemKind("")), "Problem.Kind")
	add(of(offsetslog.ProblemKind("")), "GroupsProblem.Kind")
	add(of(pipeline.Scope("")), "GroupsStatus.Scope")
	add(of(health.VoterState("")), "Voter.State")
	add(of(whatif.OutageKind("")), "Outage.Kind")
	add(of(whatif.DurabilityKind("")), "DurabilityLoss.Kind")
	add(of(whatif.Bump("")), "Prediction.Bump")
	add(of(lag.Note("")), "PartitionLag.Note")
	add(of(rebalance.Kind("")), "Cause.Kind", "LaneRebalance.Cause", "LaneCount.Cause")
	add(of(rebalance.Confidence("")), "Cause.Confidence", "Episode.Confidence", "Step.Confidence", "Remedy.Confidence")
	add(of(rebalance.Field("")), "Cause.Field")
	add(of(rebalance.TriggerKind("")), "Trigger.Kind")
	add(of(rebalance.PauseReason("")), "Pause.Reason")
	add(of(rebalance.RecoveryState("")), "Recovery.State")
	add(of(delta.ChangeKind("")), "MetadataChange.Kind", "TimelineChange.Kind")
	add(of(fault.Component("")), "Status.Quarantined")
	add([]string{api.AsCause, api.AsTrigger}, "SetOff.As")
	add([]string{api.LogMetadata, api.LogOffsets}, "NotCurrent.Log")
	add([]string{api.StateUnknown, api.StateOutdated}, "NotCurrent.State")
	add([]string{api.RoleAnswers, api.RoleFollows}, "OffsetsPartition.Role")
	add(s.source.constantsWithPrefix(module+"internal/serve/web", "code"), "ErrorBody.Code")
}

// enum returns the values of a field, or nil if it is not enumerated.
func (s *schemas) enum(owner reflect.Type, f reflect.StructField) []string {
	key := componentName(owner) + "." + f.Name
	if values, ok := s.enums[key]; ok {
		s.used[key] = values
		delete(s.enums, key)
	}
	if f.Type.Kind() == reflect.String && f.Type.PkgPath() != "" {
		return s.source.constants(f.Type)
	}
	return s.used[key]
}

// of returns the schema of t, and adds the components that it refers to.
func (s *schemas) of(t reflect.Type) *openapi3.SchemaRef {
	generated, err := openapi3gen.NewGenerator(openapi3gen.SchemaCustomizer(customize)).GenerateSchemaRef(t)
	require.NoError(s.t, err)
	return s.refine(t, generated.Value)
}

// customize replaces the schemas of types that have their own JSON encoding.
func customize(_ string, t reflect.Type, _ reflect.StructTag, schema *openapi3.Schema) error {
	schema.Nullable = false // OpenAPI 3.1 has the null type instead
	switch t {
	case reflect.TypeFor[api.Time]():
		*schema = *openapi3.NewDateTimeSchema()
	case reflect.TypeFor[api.Hash]():
		*schema = *openapi3.NewStringSchema().WithPattern(`^-?[0-9]+$`)
	case reflect.TypeFor[kafka.UUID]():
		*schema = *openapi3.NewStringSchema().WithPattern(`^[A-Za-z0-9_-]{22}$`)
	case reflect.TypeFor[json.RawMessage](): // only whatif.Change.Plan
		schema.Type = &openapi3.Types{"object", "string"}
	}
	return nil
}

// refine replaces the structs and named maps in a generated schema with references to components.
func (s *schemas) refine(t reflect.Type, schema *openapi3.Schema) *openapi3.SchemaRef {
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	switch {
	case schema.Items != nil:
		schema.Items = s.refine(t.Elem(), schema.Items.Value)
	case t.Kind() == reflect.Map:
		schema.AdditionalProperties.Schema = s.refine(t.Elem(), schema.AdditionalProperties.Schema.Value)
	}
	if t.Kind() != reflect.Struct && (t.Kind() != reflect.Map || t.Name() == "") {
		return schema.NewRef()
	}
	name := componentName(t)
	if s.types[name] == nil {
		s.types[name], s.components[name] = t, schema.NewRef()
		schema.Description = s.source.describeType(t, name)
		if t.Kind() == reflect.Struct {
			s.refineFields(t, schema)
		}
	}
	require.Equal(s.t, s.types[name], t, "two types are named %s", name)
	return openapi3.NewSchemaRef("#/components/schemas/"+name, nil)
}

// refineFields applies this package's rules: a field is absent only with omitempty, and null only if it is a pointer
// without omitempty.
func (s *schemas) refineFields(t reflect.Type, object *openapi3.Schema) {
	for f := range jsonFields(t) {
		ref := s.refine(f.Type, object.Properties[f.name].Value)
		schema, nullable := ref.Value, f.Type.Kind() == reflect.Pointer && !f.optional
		enum := anys(s.enum(f.owner, f.StructField))
		switch {
		case ref.Ref != "" && nullable:
			null := &openapi3.Schema{Type: &openapi3.Types{"null"}}
			schema = &openapi3.Schema{AnyOf: openapi3.SchemaRefs{ref, null.NewRef()}}
		case ref.Ref != "":
			schema = &openapi3.Schema{AllOf: openapi3.SchemaRefs{ref}} // many tools ignore the siblings of $ref
		case schema.Items != nil && enum != nil:
			schema.Items.Value.Enum = enum
		case nullable:
			schema.Type = new(append(slices.Clone(*schema.Type), "null"))
			if enum != nil {
				schema.Enum = append(enum, nil)
			}
		default:
			schema.Enum = enum
		}
		schema.Description = s.source.describeField(f)
		object.Properties[f.name] = schema.NewRef()
		if !f.optional {
			object.Required = append(object.Required, f.name)
		}
	}
}

// componentNames renames the types whose Go names are unexported, generic or ambiguous.
var componentNames = map[reflect.Type]string{
	reflect.TypeFor[liveness]():                    "Liveness",
	reflect.TypeFor[readiness]():                   "Readiness",
	reflect.TypeFor[api.Groups[api.Group]]():       "GroupList",
	reflect.TypeFor[api.Groups[api.Summary]]():     "SummaryList",
	reflect.TypeFor[api.Groups[api.GroupAdvice]](): "AdviceList",
	reflect.TypeFor[whatif.Change]():               "PlannedChange",
	reflect.TypeFor[lag.Partition]():               "TopicPartition",
	reflect.TypeFor[lag.Question]():                "EndsRequest",
	reflect.TypeFor[lag.Answer]():                  "EndsResponse",
}

func componentName(t reflect.Type) string {
	if name, ok := componentNames[t]; ok {
		return name
	}
	return typeName(t)
}

func anys(values []string) (all []any) {
	for _, v := range values {
		all = append(all, v)
	}
	return all
}
