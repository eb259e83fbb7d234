//go:build jni || android

// The static native methods of the Java class kith.engine.NativeEngine.

#include <jni.h>
#include <stddef.h>

#include "kith_engine.h"

JNIEXPORT jlong JNICALL Java_kith_engine_NativeEngine_create(JNIEnv *env, jclass type) {
	return kith_engine_new();
}

// Returns null if the engine is not open.
JNIEXPORT jbyteArray JNICALL Java_kith_engine_NativeEngine_exchange(JNIEnv *env, jclass type, jlong engine, jbyteArray input) {
	jbyte *in = (*env)->GetByteArrayElements(env, input, NULL);
	if (in == NULL) {
		return NULL; // An OutOfMemoryError is pending.
	}
	int size;
	void *out = kith_engine_exchange(engine, in, (*env)->GetArrayLength(env, input), &size);
	(*env)->ReleaseByteArrayElements(env, input, in, JNI_ABORT);
	if (out == NULL) {
		return NULL;
	}
	jbyteArray outputs = (*env)->NewByteArray(env, size);
	if (outputs != NULL) {
		(*env)->SetByteArrayRegion(env, outputs, 0, size, out);
	}
	kith_engine_free(out);
	return outputs;
}

JNIEXPORT void JNICALL Java_kith_engine_NativeEngine_close(JNIEnv *env, jclass type, jlong engine) {
	kith_engine_close(engine);
}
