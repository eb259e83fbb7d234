package socket

import (
	"reflect"
	"testing"
)

// Every connection has a conn, and one more field would move it to the allocator's next size class.
func TestConn_FitsSizeClass(t *testing.T) {
	if size := reflect.TypeFor[conn]().Size(); size > 128 {
		t.Errorf("a conn has %d bytes, want at most 128", size)
	}
}
