// Kith's end-to-end encryption engine. The messages are defined in proto/kith/engine/v1/exchange.proto.
//
// Call the functions of one engine from one thread at a time. They do no I/O, and never call back.
#ifndef KITH_ENGINE_H
#define KITH_ENGINE_H

#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

// Creates an engine, and returns its handle, which is never 0.
uintptr_t kith_engine_new(void);

// Passes an Input of `size` bytes to the engine, which neither changes nor keeps it. Returns the Outputs, and stores
// their size, which can be 0, in `out_size`. Release them with kith_engine_free.
// Returns NULL if the engine is not open or `size` is negative.
void *kith_engine_exchange(uintptr_t engine, void *in, int size, int *out_size);

// Releases a result of kith_engine_exchange. It ignores NULL.
void kith_engine_free(void *out);

// Releases an engine. It ignores one that is not open.
void kith_engine_close(uintptr_t engine);

#ifdef __cplusplus
}
#endif

#endif
