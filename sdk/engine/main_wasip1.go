package main

import (
	"bytes"
	"unsafe"
)

// The exports are those of kith_engine.h, and kith_engine_alloc. The host calls _initialize first.

// buffers keeps the memory that the host is using from being collected.
var buffers = map[unsafe.Pointer][]byte{}

//go:wasmexport kith_engine_new
func wasmNew() uint32 {
	return newEngine()
}

// wasmAlloc returns memory for the arguments of kith_engine_exchange. The host releases it with kith_engine_free.
//
//go:wasmexport kith_engine_alloc
func wasmAlloc(size uint32) unsafe.Pointer {
	return retain(make([]byte, size))
}

//go:wasmexport kith_engine_exchange
func wasmExchange(handle uint32, in *byte, size uint32, outSize *uint32) unsafe.Pointer {
	outputs, ok := exchange(handle, bytes.Clone(unsafe.Slice(in, size)))
	*outSize = uint32(len(outputs))
	if !ok {
		return nil
	}
	return retain(outputs)
}

//go:wasmexport kith_engine_free
func wasmFree(buffer unsafe.Pointer) {
	delete(buffers, buffer)
}

//go:wasmexport kith_engine_close
func wasmClose(handle uint32) {
	closeEngine(handle)
}

func retain(buffer []byte) unsafe.Pointer {
	if len(buffer) == 0 {
		buffer = make([]byte, 1) // Each buffer needs its own address.
	}
	address := unsafe.Pointer(&buffer[0])
	buffers[address] = buffer
	return address
}
