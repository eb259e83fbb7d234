// Package transporttest checks the conversions between Go types and the cluster's messages.
package transporttest

import (
	"encoding/json"
	"reflect"
	"strconv"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
)

// RoundTrip fails the test unless a value with a different number or text in each exported field survives encode,
// the wire format and decode. It also decodes an empty message, which must not panic.
func RoundTrip[T any, M proto.Message](t *testing.T, encode func(T) M, decode func(M) T) {
	t.Helper()
	var want T
	new(filler).fill(reflect.ValueOf(&want).Elem())
	sent := encode(want)
	data, err := proto.Marshal(sent)
	if err != nil {
		t.Fatal(err)
	}
	received := sent.ProtoReflect().New().Interface().(M)
	decode(received)
	if err := proto.Unmarshal(data, received); err != nil {
		t.Fatal(err)
	}
	got := decode(received)
	if gotText, wantText := text(t, got), text(t, want); gotText != wantText {
		t.Errorf("%T arrives as %s, want %s", want, gotText, wantText)
	}
}

// text shows the exported fields. Unlike reflect.DeepEqual, it ignores the caches inside protobuf messages.
func text(t *testing.T, v any) string {
	data, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

// A filler counts the values that it has set.
type filler int

func (n *filler) fill(v reflect.Value) {
	*n++
	switch {
	case v.Type() == reflect.TypeFor[time.Time]():
		v.Set(reflect.ValueOf(time.Unix(int64(*n), 1).UTC()))
	case v.CanInt():
		v.SetInt(int64(*n))
	case v.CanUint():
		v.SetUint(uint64(*n))
	case v.CanFloat():
		v.SetFloat(float64(*n))
	case v.Kind() == reflect.Bool:
		v.SetBool(true)
	case v.Kind() == reflect.String:
		v.SetString(strconv.Itoa(int(*n)))
	case v.Kind() == reflect.Slice && v.Type().Elem().Kind() == reflect.Uint8:
		v.SetBytes([]byte(strconv.Itoa(int(*n))))
	case v.Kind() == reflect.Slice:
		v.Set(reflect.Append(v, n.value(v.Type().Elem()), n.value(v.Type().Elem())))
	case v.Kind() == reflect.Map:
		v.Set(reflect.MakeMap(v.Type()))
		for range 2 {
			v.SetMapIndex(n.value(v.Type().Key()), n.value(v.Type().Elem()))
		}
	case v.Kind() == reflect.Pointer:
		v.Set(n.value(v.Type().Elem()).Addr())
	case v.Kind() == reflect.Struct:
		for i := range v.NumField() {
			if v.Type().Field(i).IsExported() {
				n.fill(v.Field(i))
			}
		}
	}
}

func (n *filler) value(t reflect.Type) reflect.Value {
	v := reflect.New(t).Elem()
	n.fill(v)
	return v
}
