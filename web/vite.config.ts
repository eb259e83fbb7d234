import process from 'node:process';
import { minifySync } from 'vite';
import { defineConfig } from 'vitest/config';

/** For development: the server that `npm run dev` talks to. */
const server = process.env.KITH ?? 'http://127.0.0.1:8000';

/** Without the script there is nothing to see but a background, and only it knows whether that is to be light or dark. */
const waitForColours = (html: string) =>
  html.replace('<script type="module"', '<script type="module" blocking="render"');

/**
 * The client of Centrifuge is a fifth of the first load. Its debug log is never on, and with one address it uses no transport but WebSocket.
 * Its private members begin with _, and it names none of them in a string.
 */
function shrinkCentrifuge(code: string, id: string) {
  if (!id.includes('/node_modules/centrifuge/')) return null;
  const needed = code
    .replace(/^ *(this|self)\._debug\(.*\);$/gm, ';')
    .replace(/return new (Webtransport|HttpStream|Sse|Sockjs)Transport\(/g, 'throw void (');
  return minifySync(id, needed, { module: true, compress: false, mangle: false, mangleProps: { include: /^_[a-z]/ } })
    .code;
}

// The built files are committed and embedded in the server; `make web` builds them. The
// worker keeps its name, for browsers look for its next version there. It reads files.json
// to know what to keep for when there is no network.
export default defineConfig({
  plugins: [
    { name: 'first-paint', transformIndexHtml: { order: 'post', handler: waitForColours } },
    { name: 'shrink-centrifuge', apply: 'build', transform: shrinkCentrifuge },
  ],
  oxc: { jsx: { runtime: 'automatic', importSource: 'preact' } },
  build: {
    target: ['chrome123', 'firefox121', 'safari17.5'],
    manifest: 'files.json',
    assetsInlineLimit: 0,
    modulePreload: { polyfill: false },
    rollupOptions: {
      input: { main: 'index.html', worker: 'src/worker.ts' },
      output: {
        entryFileNames: (chunk) => (chunk.name === 'worker' ? 'worker.js' : 'assets/[name]-[hash].js'),
        // The first load lists nearly all files, so their names are short. Go embeds none that begins with _, and the worker knows the grid by its name.
        chunkFileNames: (chunk) =>
          /^(first|h3-js)/.test(chunk.name) ? 'assets/[name]-[hash].js' : 'assets/k[hash:7].js',
        // What every visit needs is one file, which compresses better than thirty.
        codeSplitting: {
          groups: [{ name: 'first', tags: ['$initial'], test: (id) => !/\/(worker|push\/notify)\.ts$/.test(id) }],
        },
      },
    },
  },
  server: { proxy: { '/connection': { target: server, ws: true }, '/v1': server } },
  test: { include: ['src/**/*.test.ts'], environment: 'node', testTimeout: 60_000 }, // Tests with huge inputs must pass on a busy machine.
});
