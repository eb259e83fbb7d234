package easemob

import (
	"bytes"
	"encoding/json"
	"errors"
	"net/url"
	"reflect"
	"strconv"
	"strings"
)

// decode fills v from a JSON or form body, and leaves it unchanged if the body is empty. It ignores
// Content-Type, because Easemob's PHP SDK labels JSON as a form.
func (r *request) decode(v any) error {
	body := bytes.TrimSpace(r.x.Body)
	if len(body) == 0 {
		return nil
	}
	if body[0] != '{' && body[0] != '[' {
		form, err := url.ParseQuery(strings.ReplaceAll(string(body), ";", "%3B"))
		if err != nil || !bytes.Contains(body, []byte("=")) && string(body) != "null" {
			return illegalArgument("the request body must be JSON or a form")
		}
		fields := map[string]string{}
		for name := range form {
			fields[name] = form.Get(name)
		}
		if string(body) != "null" {
			body, _ = json.Marshal(fields) // Strings always marshal.
		}
	}
	var wrongType *json.UnmarshalTypeError
	switch err := json.Unmarshal(body, v); {
	case errors.As(err, &wrongType) && wrongType.Field != "":
		return illegalArgument("%s has the wrong type", wrongType.Field)
	case err != nil:
		return illegalArgument("the request body is not valid JSON for this endpoint")
	}
	return nil
}

// query returns a query parameter, or "".
func (r *request) query(name string) string {
	return strings.ToValidUTF8(string(r.x.Ctx.QueryArgs().Peek(name)), "\uFFFD")
}

// queryInt returns a query parameter, capped at limit. It returns fallback unless the value is a positive number.
func (r *request) queryInt(name string, fallback, limit int) int {
	if n, err := strconv.Atoi(r.query(name)); err == nil && n > 0 {
		return min(n, limit)
	}
	return fallback
}

// userID returns the native ID for a username. Easemob's usernames are case-insensitive.
func userID[S ~string](username S) string { return strings.ToLower(string(username)) }

// text is a string that may be sent as a number or a boolean.
type text string

func (t *text) UnmarshalJSON(b []byte) error {
	if strings.IndexByte(`"n{[`, b[0]) >= 0 {
		return json.Unmarshal(b, (*string)(t))
	}
	*t = text(b)
	return nil
}

// number is an integer that may be sent as a string. An empty string or null leaves it unchanged.
type number int64

func (n *number) UnmarshalJSON(b []byte) error {
	s := strings.Trim(string(b), `" `)
	if s == "" || s == "null" {
		return nil
	}
	whole, _, _ := strings.Cut(s, ".")
	value, err := strconv.ParseInt(whole, 10, 64)
	if err != nil || strings.ContainsAny(s, "eE") {
		return &json.UnmarshalTypeError{Type: reflect.TypeFor[number]()}
	}
	*n = number(value)
	return nil
}

// boolean may be sent as a string, 0 or 1. An empty string or null leaves it unchanged.
type boolean bool

func (f *boolean) UnmarshalJSON(b []byte) error {
	s := strings.Trim(string(b), `" `)
	if s == "" || s == "null" {
		return nil
	}
	value, err := strconv.ParseBool(s)
	if err != nil {
		return &json.UnmarshalTypeError{Type: reflect.TypeFor[boolean]()}
	}
	*f = boolean(value)
	return nil
}

// list is an array whose only element may be sent without the brackets.
type list[T any] []T

func (l *list[T]) UnmarshalJSON(b []byte) error {
	if b[0] == '[' || b[0] == 'n' {
		return json.Unmarshal(b, (*[]T)(l))
	}
	*l = make(list[T], 1)
	return json.Unmarshal(b, &(*l)[0])
}
