package tlsloop

import (
	"bytes"
	"crypto/tls"
	"reflect"
	"sync"
)

// A readBuffer is lent to a connection while it reads. It fits a short record, such as a pong or a text message.
type readBuffer [1 << 10]byte

var readBuffers = sync.Pool{New: func() any { return new(readBuffer) }}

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

// borrowBuffer gives the connection a read buffer if it has none. No Read may be in progress.
func (c *Conn) borrowBuffer() {
	if raw := fieldOf[bytes.Buffer](c.Conn, rawInputField); raw != nil && raw.Cap() == 0 {
		c.borrowed = readBuffers.Get().(*readBuffer)
		*raw = *bytes.NewBuffer(c.borrowed[:0])
	}
}

// releaseBuffers frees the read buffers that are empty. No Read may be in progress.
func (c *Conn) releaseBuffers() {
	input := fieldOf[bytes.Reader](c.Conn, inputField)
	if input == nil || input.Len() > 0 {
		return
	}
	input.Reset(nil) // It points into rawInput.
	releaseIfEmpty(fieldOf[bytes.Buffer](c.Conn, handField))
	if releaseIfEmpty(fieldOf[bytes.Buffer](c.Conn, rawInputField)) && c.borrowed != nil {
		readBuffers.Put(c.borrowed)
		c.borrowed = nil
	}
}

func releaseIfEmpty(b *bytes.Buffer) (released bool) {
	if b == nil || b.Len() > 0 {
		return false
	}
	*b = bytes.Buffer{}
	return true
}
