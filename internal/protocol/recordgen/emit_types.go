package main

import (
	"fmt"
	"strings"
	"text/template"
)

// metadataTypes emits the record types of the metadata log.
func (e *emitter) metadataTypes(records []*layout) {
	e.execute(typesTemplate, records)
	e.execute(metadataTemplate, records)
}

// controlTypes emits the function that creates a control record by type.
func (e *emitter) controlTypes(records []*layout) { e.execute(controlTemplate, records) }

// coordinatorTypes emits the record types of a coordinator's log and their
// decoder.
func (e *emitter) coordinatorTypes(kind string, records []*layout) {
	e.execute(typesTemplate, records)
	e.execute(coordinatorTemplate, struct {
		Log     string
		Owner   string
		Records []*layout
	}{logs[kind].name, logs[kind].owner, records})
}

// logs describes each coordinator's log, by record kind: the name of its topic, and a phrase for the ID that its
// records belong to.
var logs = map[string]struct{ name, owner string }{
	"group":       {"__consumer_offsets", "the group id"},
	"transaction": {"__transaction_state", "the transactional id"},
	"share":       {"__share_group_state", "the group id"},
}

func (e *emitter) execute(t *template.Template, data any) {
	if err := t.Execute(e, data); err != nil {
		panic(fmt.Sprintf("template %s: %v", t.Name(), err)) // the templates are constants
	}
}

// High returns the record's highest version. It is used by the templates.
func (l *layout) High() int { return l.Versions.hi }

func parse(name, text string) *template.Template {
	funcs := template.FuncMap{"private": lowerFirst}
	return template.Must(template.New(name).Funcs(funcs).Parse(strings.TrimLeft(text, "\n")))
}

var typesTemplate = parse("types", `
// Type is the numeric ID of a record type.
type Type int16

// These are the record types.
const (
{{- range .}}
	Type{{.Name}} Type = {{.Type}}
{{- end}}
)

// types describes each record type, indexed by its numeric ID.
var types = [...]struct {
	name, enum string
	highest    int16
}{
{{- range .}}
	Type{{.Name}}: {"{{.Name}}", "{{.Enum}}", {{.High}}},
{{- end}}
}

// Known reports whether t is one of the defined record types.
func (t Type) Known() bool { return t >= 0 && int(t) < len(types) && types[t].name != "" }

// String returns Kafka's name for the type, as its dump tool prints it.
func (t Type) String() string {
	if !t.Known() {
		return "type " + strconv.Itoa(int(t))
	}
	return types[t].enum
}

// RecordName returns the name of the record's class in Kafka.
func (t Type) RecordName() string {
	if !t.Known() {
		return "record type " + strconv.Itoa(int(t))
	}
	return types[t].name
}

// HighestVersion returns the type's highest version in Kafka 4.4, or -1 if the
// type is unknown. The lowest version is always 0.
func (t Type) HighestVersion() int16 {
	if !t.Known() {
		return -1
	}
	return types[t].highest
}

`)

var metadataTemplate = parse("metadata", `
// newMessage returns a new message of type t, or nil if t is unknown.
func newMessage(t Type) Message {
	switch t {
{{- range .}}
	case Type{{.Name}}:
		return new({{.Name}})
{{- end}}
	}
	return nil
}
`)

var controlTemplate = parse("control", `
// newControl returns an empty control record of the given type and the type's
// highest version. The record is nil if the type is unknown.
func newControl(controlType int16) (Control, int16) {
	switch controlType {
{{- range .}}
	case {{.Type}}{{if eq .Name "EndTxnMarker"}}, 1{{end}}:
		return new({{.Name}}), {{.High}}
{{- end}}
	}
	return nil, -1
}
`)
