package botapi

import (
	"cmp"
	"encoding/json"
	"math"
	"reflect"
	"strconv"
	"strings"
	"unicode/utf8"
)

// An inputFile is a parameter that names a file. Both fields are zero if the parameter is absent.
type inputFile struct {
	ref    string  // a file_id or URL
	upload *upload // a part of a multipart body, sent under the parameter's name or with attach://
}

// decode fills the struct that params points to, by its json tags. Libraries disagree about types: they
// send "7" for 7, and objects as JSON inside a string. So each value, at any depth, is converted to its
// field's declared type. Unknown parameters are ignored.
//
// A field can be a string, bool, signed integer, float, inputFile or any, or a struct, slice or pointer of
// those. Embedded structs are flattened.
func (f *form) decode(params any) error {
	err := f.decodeStruct(reflect.ValueOf(params).Elem(), f.values)
	return cmp.Or(f.json.exceeded, err)
}

func (f *form) decodeStruct(to reflect.Value, values map[string]any) error {
	for i := range to.NumField() {
		field := to.Type().Field(i)
		var err error
		if name, _, _ := strings.Cut(field.Tag.Get("json"), ","); name != "" {
			err = f.decodeValue(to.Field(i), name, values[name])
		} else if field.Anonymous {
			err = f.decodeStruct(to.Field(i), values)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// decodeValue stores a value of a form in to. name identifies the value in errors.
func (f *form) decodeValue(to reflect.Value, name string, value any) error {
	if isAbsent(to.Type(), value) {
		return nil
	}
	switch field := to.Addr().Interface().(type) {
	case *inputFile:
		return f.decodeFile(field, name, value)
	case *button:
		if text, ok := value.(string); ok {
			field.Text = text
			return nil
		}
	}
	switch to.Kind() {
	case reflect.Interface:
		to.Set(reflect.ValueOf(value))
		return nil
	case reflect.Pointer:
		to.Set(reflect.New(to.Type().Elem()))
		return f.decodeValue(to.Elem(), name, value)
	case reflect.Struct:
		object, ok := f.json.unquote(value).(map[string]any)
		if !ok {
			return badRequest("can't parse %s JSON object", name)
		}
		return f.decodeStruct(to, object)
	case reflect.Slice:
		return f.decodeSlice(to, name, value)
	}
	return decodeScalar(to, name, value)
}

// isAbsent reports whether value stands for an omitted parameter of type t.
func isAbsent(t reflect.Type, value any) bool {
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	return value == nil || t.Kind() != reflect.String && (value == "" || value == "null")
}

// maxArrayItems limits the items in all arrays of a request, because an empty JSON object can become a large struct.
const maxArrayItems = 10_000

func (f *form) decodeSlice(to reflect.Value, name string, value any) error {
	items, ok := f.json.unquote(value).([]any)
	if !ok {
		return badRequest("can't parse %s JSON array", name)
	}
	f.items += len(items)
	if f.items > maxArrayItems {
		return badRequest("%s has too many items", name)
	}
	to.Set(reflect.MakeSlice(to.Type(), len(items), len(items)))
	for i, item := range items {
		if isAbsent(to.Type().Elem(), item) {
			return badRequest("%s must not contain null", name)
		}
		if err := f.decodeValue(to.Index(i), name, item); err != nil {
			return err
		}
	}
	return nil
}

func (f *form) decodeFile(to *inputFile, name string, value any) error {
	switch value := value.(type) {
	case *upload:
		to.upload = value
	case string:
		part, attached := strings.CutPrefix(value, "attach://")
		if !attached {
			to.ref = value
		} else {
			to.upload = f.uploads[part]
			if to.upload == nil {
				return badRequest("the file for %s is not attached to the request", name)
			}
		}
	default:
		return badRequest("field %q must be of type String", name)
	}
	return nil
}

func decodeScalar(to reflect.Value, name string, value any) error {
	var text string
	switch value := value.(type) {
	case string:
		text = value
	case json.Number:
		text = value.String()
	case bool:
		text = strconv.FormatBool(value)
	default:
		return badRequest("field %q must be a string, number or boolean", name)
	}
	switch to.Kind() {
	case reflect.String:
		if !utf8.ValidString(text) {
			return badRequest("strings must be encoded in UTF-8")
		}
		to.SetString(text)
		return nil
	case reflect.Bool:
		text = strings.ToLower(strings.TrimSpace(text))
		to.SetBool(text == "true" || text == "yes" || text == "1")
		return nil
	}
	// Integers are parsed as floats too, because Python clients send "timeout=10.0". IDs have only 52 bits.
	number, err := strconv.ParseFloat(strings.TrimSpace(text), 64)
	switch {
	case err != nil, math.IsNaN(number), math.Abs(number) > 1<<53, to.CanInt() && to.OverflowInt(int64(number)):
		return badRequest("field %q must be a valid Number", name)
	case to.CanInt():
		to.SetInt(int64(number))
	default:
		to.SetFloat(number)
	}
	return nil
}
