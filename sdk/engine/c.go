package main

// The compiler checks the exported functions against the header.

// #include <stdlib.h>
// #include "kith_engine.h"
import "C"

import "unsafe"

//export kith_engine_new
func kith_engine_new() C.uintptr_t {
	return C.uintptr_t(newEngine())
}

//export kith_engine_exchange
func kith_engine_exchange(handle C.uintptr_t, in unsafe.Pointer, size C.int, outSize *C.int) unsafe.Pointer {
	*outSize = 0
	if size < 0 {
		return nil
	}
	outputs, ok := exchange(uint32(handle), C.GoBytes(in, size))
	if !ok {
		return nil
	}
	*outSize = C.int(len(outputs))
	return C.CBytes(outputs)
}

//export kith_engine_free
func kith_engine_free(out unsafe.Pointer) {
	C.free(out)
}

//export kith_engine_close
func kith_engine_close(handle C.uintptr_t) {
	closeEngine(uint32(handle))
}
