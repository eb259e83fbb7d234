// Names the built files, so that a small change to the source changes few of the committed files. Scripts import each
// other by name, so a hash in every name would rename most of them. In return, a browser downloads unchanged scripts again
// after a release.
//
//   In dist                 URL                      Contents
//   assets/build/chat.js    /assets/HASH/chat.js     the client's code and strings; HASH covers the whole directory
//   assets/towns-HASH.txt   /assets/towns-HASH.txt   data and libraries that rarely change; HASH covers the file

import { createHash } from 'node:crypto';
import type { Plugin, Rolldown } from 'vite';

/** The directory of the files with stable names. web.go serves it under the build's hash. */
export const buildDirectory = 'assets/build/';

/** Modules that rarely change, and that import none of the client's code. */
const rarelyChanged = /\/node_modules\/h3-js\/|\?raw$/;

/** The libraries that read vCards and ad audiences. Like other imports, they are not cached in advance. */
const contactFileReaders = /\/node_modules\/(ical\.js|csv-parse|@exodus\/bytes)\//;

/** A language has several files. These suffixes distinguish them from the file with its strings. */
const suffixes = { '/i18n/errors/': '-errors', '/emoji/': '-emoji', '/chrono-node/dist/esm/locales/': '-dates' };

/** chunkFileNames names a script. The service worker recognizes languages and rarely used files by these names. */
export function chunkFileNames(chunk: Rolldown.PreRenderedChunk): string {
  const id = chunk.facadeModuleId ?? '';
  const suffix = Object.entries(suffixes).find(([directory]) => id.includes(directory))?.[1] ?? '';
  const prefix = chunk.moduleIds.some((module) => contactFileReaders.test(module)) ? 'import-' : '';
  const name = id.includes('/import/') ? 'import' : `${prefix}[name]${suffix}`;
  const hasOwnHash = chunk.name === 'rolldown-runtime' || chunk.moduleIds.every((module) => rarelyChanged.test(module));
  return hasOwnHash && chunk.moduleIds.length > 0 ? `assets/${name}-[hash].js` : `${buildDirectory}${name}.js`;
}

/** assetFileNames names a stylesheet, an image or a data file. */
export function assetFileNames(asset: Rolldown.PreRenderedAsset): string {
  return asset.names[0]?.endsWith('.css') ? `${buildDirectory}[name].css` : 'assets/[name]-[hash][extname]';
}

/**
 * hashBuild writes the build's hash into the URLs in index.html, and into files.json, which the server and the
 * service worker read. No other file contains the hash, because the other files use relative URLs.
 */
export const hashBuild = (): Plugin => ({
  name: 'hash-build',
  generateBundle: {
    order: 'post',
    handler(_, bundle) {
      const names = Object.keys(bundle)
        .filter((name) => name.startsWith('assets/'))
        .sort();
      const hash = createHash('sha256');
      for (const name of names) {
        const file = bundle[name]!;
        checkFile(file, names);
        const content = file.type === 'chunk' ? file.code : file.source;
        hash.update(`${name} ${content.length}\n`).update(content);
      }
      const build = hash.digest('hex').slice(0, 12);
      const urlOf = (name: string) => `/${name.replace(buildDirectory, `assets/${build}/`)}`;

      const page = bundle['index.html'] as Rolldown.OutputAsset;
      page.source = String(page.source).replace(/"\.\/(.*?)"/g, (_, name) => `"${urlOf(name)}"`);
      const source = JSON.stringify({ build, assets: names.map(urlOf) }, null, 2);
      this.emitFile({ type: 'asset', fileName: 'files.json', source });
    },
  },
});

/** checkFile throws if a file's name is not stable, or if its imports would fail in the browser. */
function checkFile(file: Rolldown.OutputChunk | Rolldown.OutputAsset, names: string[]) {
  const name = file.fileName;
  // Rolldown numbers duplicate names, so an unrelated change could swap the two files.
  const unnumbered = name.replace(/\d+(?=\.\w+$)/, '');
  if (unnumbered !== name && names.includes(unnumbered)) throw new Error(`two files are named ${unnumbered}`);

  if (file.type !== 'chunk' || name.startsWith(buildDirectory)) return;
  const imported = [...file.imports, ...file.dynamicImports].find((other) => other.startsWith(buildDirectory));
  if (imported) throw new Error(`${name} must not import ${imported}, whose URL changes with every build`);
}
