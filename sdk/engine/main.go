// Command engine packages the encryption engine as a C library, a JNI library and a WebAssembly module. The script
// "build" builds them, and kith_engine.h documents their functions.
package main

import (
	"sync"

	"kith.example/sdk/go/e2ee/engine"
)

// engines holds the open engines. Unlike runtime/cgo.Handle, it works in WebAssembly, and an invalid handle causes no panic.
var engines = struct {
	sync.Mutex
	byHandle map[uint32]*engine.Engine
	last     uint32
}{byHandle: map[uint32]*engine.Engine{}}

func newEngine() (handle uint32) {
	engines.Lock()
	defer engines.Unlock()
	engines.last++
	engines.byHandle[engines.last] = engine.New()
	return engines.last
}

// exchange reports false if the handle is not open.
func exchange(handle uint32, input []byte) (outputs []byte, ok bool) {
	engines.Lock()
	e, ok := engines.byHandle[handle]
	engines.Unlock()
	if !ok {
		return nil, false
	}
	return e.ExchangeBytes(input), true
}

func closeEngine(handle uint32) {
	engines.Lock()
	e, ok := engines.byHandle[handle]
	delete(engines.byHandle, handle)
	engines.Unlock()
	if ok {
		e.Close()
	}
}

func main() {}
