package admin

import (
	"bytes"
	"errors"
	"reflect"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// errRefused means that an unsupported request received an error response. This error does not close the connection.
var errRefused = errors.New("rejected an unsupported request")

// refuse returns a response with UNSUPPORTED_VERSION in its error fields, for a request that the endpoint does not
// advertise. A broker would close the connection and leave the client to guess why. refuse returns nil if the response
// has no error field, as is the case in some versions.
func (*call) refuse(q kmsg.Request) kmsg.Response {
	if produce, ok := q.(*kmsg.ProduceRequest); ok && produce.Acks == 0 {
		return nil // acks=0 has no response
	}
	r := withCode(q, codeUnsupportedVersion)
	if bytes.Equal(r.AppendTo(nil), withCode(q, codeNone).AppendTo(nil)) {
		return nil
	}
	return r
}

// refusable reports whether the API key and version are known, so that an error response can be built.
func (h *header) refusable() bool {
	q := newRequest(h.key)
	return q != nil && h.version >= 0 && h.version <= q.MaxVersion()
}

// withCode returns a response to q that carries the given error code for every item in the request.
func withCode(q kmsg.Request, code int16) kmsg.Response {
	r := reply[kmsg.Response](q)
	fillWithCode(reflect.ValueOf(r).Elem(), reflect.ValueOf(q).Elem(), code)
	return r
}

// fillWithCode sets the error code of a response struct. If the struct has no error code, it adds a child with that
// code for each corresponding element of the request.
func fillWithCode(response, request reflect.Value, code int16) {
	copyNamed(response, request)
	if own := response.FieldByName("ErrorCode"); own.IsValid() {
		own.SetInt(int64(code))
		if text := response.FieldByName("ErrorMessage"); text.IsValid() && text.Kind() == reflect.Pointer {
			text.Set(reflect.ValueOf(errorMessage(code)))
		}
		return
	}
	for i := range response.NumField() {
		parts := response.Field(i)
		if parts.Kind() != reflect.Slice || parts.Type().Elem().Kind() != reflect.Struct {
			continue
		}
		for _, one := range counterparts(request, response.Type().Field(i).Name) {
			part := newWithDefaults(parts.Type().Elem())
			fillWithCode(part.Elem(), one, code)
			parts.Set(reflect.Append(parts, part.Elem()))
		}
	}
}

// counterparts returns the request elements that correspond to a list in the response. They come from the request's
// list of the same name, or otherwise from its only list.
func counterparts(request reflect.Value, name string) (all []reflect.Value) {
	if request.Kind() != reflect.Struct {
		return nil
	}
	list := request.FieldByName(name)
	for i := 0; !list.IsValid() && i < request.NumField(); i++ {
		if f := request.Field(i); f.Kind() == reflect.Slice && f.Len() > 0 {
			list = f
		}
	}
	if !list.IsValid() || list.Kind() != reflect.Slice {
		return nil
	}
	for i := range list.Len() {
		all = append(all, list.Index(i))
	}
	return all
}

// copyNamed copies the values that a response struct echoes from the request: fields with the same name and type, or a
// scalar element such as a name.
func copyNamed(response, request reflect.Value) {
	for i := range response.NumField() {
		f := response.Field(i)
		from := request
		if request.Kind() == reflect.Struct {
			from = request.FieldByName(response.Type().Field(i).Name)
		}
		if from.IsValid() && from.Type() == f.Type() {
			f.Set(from)
			if request.Kind() != reflect.Struct {
				return
			}
		}
	}
}
