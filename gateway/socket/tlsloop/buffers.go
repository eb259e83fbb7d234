package tlsloop

import (
	"bytes"
	"crypto/tls"
	"reflect"
)

// keptBufferBytes is the largest read buffer that an idle connection keeps. It fits a short record, such as a pong.
const keptBufferBytes = 1 << 10

// The indexes of the fields in which a tls.Conn keeps what it has read. Each buffer stays as large as its largest message,
// which is 1.5 KiB for a ClientHello and up to 16 KiB for data, and package tls has no way to release it.
var (
	rawInputField = fieldIndex("rawInput")
	inputField    = fieldIndex("input")
	handField     = fieldIndex("hand")
)

func fieldIndex(name string) []int {
	field, _ := reflect.TypeFor[tls.Conn]().FieldByName(name)
	return field.Index
}

// fieldOf returns the address of a field of c, or nil if this version of Go has no such field of type T.
func fieldOf[T any](c *tls.Conn, index []int) *T {
	field := reflect.ValueOf(c).Elem().FieldByIndex(index)
	if field.Type() != reflect.TypeFor[T]() {
		return nil
	}
	return (*T)(field.Addr().UnsafePointer())
}

// releaseBuffers frees the read buffers that are empty and large. No Read may be in progress.
func (c *Conn) releaseBuffers() {
	input := fieldOf[bytes.Reader](c.Conn, inputField)
	if input == nil || input.Len() > 0 {
		return
	}
	input.Reset(nil) // It points into rawInput.
	for _, index := range [...][]int{rawInputField, handField} {
		if b := fieldOf[bytes.Buffer](c.Conn, index); b != nil && b.Len() == 0 && b.Cap() > keptBufferBytes {
			*b = bytes.Buffer{}
		}
	}
}
