import process from 'node:process';
import { fileURLToPath } from 'node:url';
import type { Plugin } from 'vite';
import { defineConfig } from 'vitest/config';
import { groups } from './chunks.ts';
import { assetFileNames, buildDirectory, chunkFileNames, hashBuild } from './file-names.ts';

/** The server that `npm run dev` proxies API requests to. */
const server = process.env.KITH ?? 'http://127.0.0.1:8000';

const sdkPackage = '@kith/sdk';
const sdk = fileURLToPath(new URL('../sdk/typescript/src', import.meta.url));

/** Blocks rendering until the script has applied the theme, to avoid a flash of the wrong background color. */
const waitForColours = (html: string) =>
  html.replace('<script type="module"', '<script type="module" blocking="render"');

/**
 * forbidTopLevelAwait fails the build if a module awaits outside a function. WebKit resolves a second import of
 * such a module before the module has finished running (WebKit bug 242740).
 */
const forbidTopLevelAwait = (): Plugin => ({
  name: 'forbid-top-level-await',
  moduleParsed({ id, code }) {
    if (code?.includes('await') && awaits(this.parse(code))) this.error(`${id} has a top-level await`);
  },
});

/**
 * omitTimelines removes KithClient.timeline from the first load. The web client reads `kith.state` instead, but a bundler
 * cannot drop an unused member of a class.
 */
const omitTimelines = (): Plugin => ({
  name: 'omit-timelines',
  apply: 'build',
  load(id) {
    if (!id.endsWith('/sdk/typescript/src/timeline.ts')) return;
    return "export const createTimelines = () => () => { throw new Error('vite.config.ts omits timelines'); };";
  },
});

/** awaits reports whether a syntax tree awaits outside a function. */
function awaits(node: unknown): boolean {
  if (!node || typeof node !== 'object') return false;
  const { type = '', kind, await: isForAwait } = node as { type?: string; kind?: string; await?: boolean };
  if (type.includes('Function')) return false;
  return type === 'AwaitExpression' || kind === 'await using' || isForAwait || Object.values(node).some(awaits);
}

/**
 * patchAgeFallback makes age-encryption use its JavaScript X25519 when Web Crypto throws a DataError. WebKitGTK throws
 * that error for a valid private key that starts with a zero byte, which is one key in 256.
 */
export const patchAgeFallback = (): Plugin => ({
  name: 'patch-age-fallback',
  transform: {
    filter: { id: /\/age-encryption\/dist\/x25519\.js$/ },
    handler(code, id) {
      const condition = 'error.name === "NotSupportedError"';
      if (!code.includes(condition)) this.error(`${id} has changed; check whether it still needs this patch`);
      return code.replace(condition, `(${condition} || error.name === "DataError")`);
    },
  },
});

/**
 * omitAgeKeyTypes removes the post-quantum and P-256 ciphers from age-encryption, which imports them for every app.
 * The protocol has only X25519 keys. A key of another type then throws, like any invalid key.
 */
const omitAgeKeyTypes = (): Plugin => ({
  name: 'omit-age-key-types',
  apply: 'build',
  transform: {
    filter: { id: /\/age-encryption\/dist\/recipients\.js$/ },
    handler(code, id) {
      const imports = /^import \{ (.*) \} from "@noble\/(?:post-quantum\/hybrid|curves\/nist)\.js";$/gm;
      if (code.match(imports)?.length !== 2) this.error(`${id} has changed; check which ciphers it imports`);
      return code.replace(imports, 'let $1;');
    },
  },
});

// The output of `make web` is committed and embedded in the server.
export default defineConfig({
  base: './', // Relative URLs keep the build's hash out of scripts and stylesheets.
  plugins: [
    forbidTopLevelAwait(),
    patchAgeFallback(),
    omitAgeKeyTypes(),
    omitTimelines(),
    { name: 'first-paint', transformIndexHtml: { order: 'post', handler: waitForColours } },
    hashBuild(),
  ],
  define: { IS_NATIVE_APP: false },
  resolve: {
    alias: [
      { find: new RegExp(`^${sdkPackage}$`), replacement: `${sdk}/index.ts` },
      { find: new RegExp(`^${sdkPackage}/(.*)`), replacement: `${sdk}/$1.ts` },
    ],
  },
  oxc: { jsx: { runtime: 'automatic', importSource: 'preact' } },
  worker: {
    format: 'es',
    plugins: () => [forbidTopLevelAwait(), patchAgeFallback(), omitAgeKeyTypes()],
    rollupOptions: {
      output: {
        // The service worker's directory is its scope. The server recognizes the encryption worker by its name, and
        // lets only it compile WebAssembly.
        entryFileNames: (chunk) =>
          chunk.facadeModuleId?.includes('/encryption/') ? `${buildDirectory}encryption-worker.js` : 'worker.js',
      },
    },
  },
  build: {
    target: ['chrome123', 'firefox121', 'safari17.5', 'ios17.5'],
    assetsInlineLimit: 0,
    chunkSizeWarningLimit: 650, // Mediabunny has 610 KB.
    modulePreload: { polyfill: false },
    rollupOptions: {
      checks: { ineffectiveDynamicImport: false, bundlerTimings: false }, // It still defers running the module.
      output: {
        entryFileNames: chunkFileNames,
        chunkFileNames,
        assetFileNames,
        codeSplitting: { groups },
        strictExecutionOrder: true, // A module runs when it is imported, not when its file loads.
      },
    },
  },
  server: {
    fs: { allow: ['.', sdk] },
    proxy: {
      '/connection': { target: server, ws: true },
      '/v1': server,
      '/map.json': server,
      '/features.json': server,
    },
  },
  test: {
    include: ['src/**/*.test.ts', 'app/src/**/*.test.ts', '../sdk/typescript/src/**/*.test.{ts,mjs}'],
    environment: 'node',
    setupFiles: 'src/i18n/test-setup.ts',
    maxWorkers: '100%', // The default leaves one core idle.
    testTimeout: 60_000,
  }, // Tests with huge inputs must pass on a busy machine.
});
