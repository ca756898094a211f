package api_test

import (
	"iter"
	"reflect"
	"strings"
)

// jsonField is a struct field that appears in JSON.
type jsonField struct {
	reflect.StructField
	owner    reflect.Type // the struct that declares the field, which may be embedded
	name     string       // the JSON name
	optional bool         // the field is omitted if it is empty
}

// jsonFields returns the JSON fields of struct t, including the fields of embedded structs. The TypeScript and OpenAPI
// generators share it.
func jsonFields(t reflect.Type) iter.Seq[jsonField] {
	return func(yield func(jsonField) bool) {
		for _, f := range reflect.VisibleFields(t) {
			name, options, _ := strings.Cut(f.Tag.Get("json"), ",")
			if name == "" || name == "-" {
				continue
			}
			owner := t
			if len(f.Index) > 1 {
				owner = t.FieldByIndex(f.Index[:len(f.Index)-1]).Type
			}
			if owner.Kind() == reflect.Pointer {
				owner = owner.Elem()
			}
			if !yield(jsonField{f, owner, name, options != ""}) {
				return
			}
		}
	}
}

// typeName returns t's name without type arguments.
func typeName(t reflect.Type) string {
	name, _, _ := strings.Cut(t.Name(), "[")
	return name
}
