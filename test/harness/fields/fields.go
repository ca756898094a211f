// Package fields populates structs by reflection, so that a persistence test can name any field that is not stored.
package fields

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
)

// Fill recursively sets every exported field of the struct that v points to, except fields whose path ends with one of
// the suffixes in without. No slice, map or pointer is left empty. The field whose path equals other gets a different
// value than it normally would. Fill returns the paths of the fields that it set.
func Fill(v any, other string, without ...string) (paths []string) {
	f := filler{other: other, without: without}
	f.fill(reflect.ValueOf(v).Elem(), reflect.TypeOf(v).Elem().Name())
	return f.paths
}

// Forgotten returns the paths of the fields that the comparison function same ignores. For each field, it calls same
// with two filled structs that differ only in that field.
func Forgotten[T any](empty func() *T, same func(full, other *T) bool, without ...string) (paths []string) {
	full := empty()
	for _, path := range Fill(full, "", without...) {
		other := empty()
		Fill(other, path, without...)
		if same(full, other) {
			paths = append(paths, path)
		}
	}
	return paths
}

// filler fills struct fields with test values. Each number is unique, so that swapped fields are detected.
type filler struct {
	other   string
	without []string
	paths   []string
}

func (f *filler) fill(v reflect.Value, path string) {
	switch v.Kind() {
	case reflect.Interface:
		f.fill(v.Elem().Elem(), v.Elem().Elem().Type().Name())
	case reflect.Struct:
		for i := range v.NumField() {
			field := v.Type().Field(i)
			at := path + "." + field.Name
			if field.IsExported() && !slices.ContainsFunc(f.without, func(end string) bool { return strings.HasSuffix(at, end) }) {
				f.fill(v.Field(i), at)
			}
		}
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		f.fill(v.Elem(), path)
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		f.fill(v.Index(0), path)
	case reflect.Map:
		key, value := reflect.New(v.Type().Key()).Elem(), reflect.New(v.Type().Elem()).Elem()
		f.fill(key, path+" key")
		f.fill(value, path)
		v.Set(reflect.MakeMap(v.Type()))
		v.SetMapIndex(key, value)
	default:
		f.leaf(v, path)
	}
}

func (f *filler) leaf(v reflect.Value, path string) {
	f.paths = append(f.paths, path)
	n := len(f.paths)
	if path == f.other {
		n += 60 // a value that no other field has
	}
	switch {
	case v.Kind() == reflect.Bool:
		v.SetBool(path != f.other)
	case v.CanInt():
		v.SetInt(int64(n))
	case v.CanUint():
		v.SetUint(uint64(n))
	case v.CanFloat():
		v.SetFloat(float64(n))
	case v.Kind() == reflect.String:
		v.SetString(fmt.Sprint("text ", n))
	case v.Kind() == reflect.Array: // a byte array, such as an ID
		v.Index(v.Len() - 1).SetUint(uint64(n))
	default:
		panic(fmt.Sprintf("%s is a %s", path, v.Type()))
	}
}

// Unnamed returns the paths of the exported fields reachable from t that have no name in the given tag key, and are
// therefore stored under their Go names. Fields tagged "-" are skipped. A struct whose first field is blank is encoded
// as an array, so its fields need no names.
func Unnamed(t reflect.Type, key string) (paths []string) {
	seen := map[reflect.Type]bool{}
	var walk func(reflect.Type, string)
	walk = func(t reflect.Type, path string) {
		for t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice || t.Kind() == reflect.Map {
			t = t.Elem()
		}
		if t.Kind() != reflect.Struct || seen[t] {
			return
		}
		seen[t] = true
		list := t.NumField() > 0 && t.Field(0).Name == "_"
		for field := range t.Fields() {
			name, _, _ := strings.Cut(field.Tag.Get(key), ",")
			if !field.IsExported() || name == "-" {
				continue
			}
			if name == "" && !list && !field.Anonymous {
				paths = append(paths, path+"."+field.Name)
			}
			walk(field.Type, path+"."+field.Name)
		}
	}
	walk(t, t.Name())
	return paths
}
