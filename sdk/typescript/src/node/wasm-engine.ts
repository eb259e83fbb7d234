// Runs the native engine as WebAssembly. It gets no access to files, the network or the environment.

import { readFile } from 'node:fs/promises';
import type { Engine } from '../native/runtime.ts';

/** The functions of sdk/engine/main_wasip1.go. Addresses are signed. */
interface Exports {
  memory: WebAssembly.Memory;
  kith_engine_new(): number;
  kith_engine_alloc(size: number): number;
  kith_engine_exchange(engine: number, input: number, size: number, outputSize: number): number;
  kith_engine_free(buffer: number): void;
  kith_engine_close(engine: number): void;
}

const sizeOfUint32 = 4;

let compiled: Promise<WebAssembly.Module> | undefined;

async function compile() {
  return WebAssembly.compile(await readFile(new URL('../kith_engine.wasm', import.meta.url)));
}

/** startWasmEngine gives each engine its own memory, so that its keys are released with it. */
export async function startWasmEngine(): Promise<Engine> {
  const { WASI } = await import('node:wasi');
  const wasi = new WASI({ version: 'preview1' });
  const imports = wasi.getImportObject() as WebAssembly.Imports;
  const instance = await WebAssembly.instantiate(await (compiled ??= compile()), imports);
  wasi.initialize(instance);
  const wasm = instance.exports as unknown as Exports;
  const handle = wasm.kith_engine_new();
  const outputSize = wasm.kith_engine_alloc(sizeOfUint32);
  // Any call can grow the memory, which detaches the earlier views.
  const view = (address: number, size: number) => Buffer.from(wasm.memory.buffer, address >>> 0, size);
  return {
    exchange(json) {
      const size = Buffer.byteLength(json);
      const input = wasm.kith_engine_alloc(size);
      view(input, size).write(json);
      const output = wasm.kith_engine_exchange(handle, input, size, outputSize);
      wasm.kith_engine_free(input);
      if (!output) throw new Error('the engine is closed');
      const outputs = view(output, view(outputSize, sizeOfUint32).readUInt32LE()).toString();
      wasm.kith_engine_free(output);
      return outputs;
    },
    close: () => wasm.kith_engine_close(handle),
  };
}
