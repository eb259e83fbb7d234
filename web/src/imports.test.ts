// Rules for static imports. A lazy import() is exempt, because it does not affect the order in which modules start.

import { expect, test } from 'vitest';

const sources = import.meta.glob<string>(['/src/**/*.{ts,tsx}', '!**/*.test.ts'], {
  query: '?raw',
  import: 'default',
  eager: true,
});

const relativeImport = /^(?:import|export) (type )?(?:[\w\s{},*]+ from )?'(\.[^']+)';/gm;

const imports = Object.entries(sources).flatMap(([from, source]) =>
  [...source.matchAll(relativeImport)].map(([, type, path]) => ({
    from,
    to: new URL(path!, `file://${from}`).pathname,
    typeOnly: Boolean(type),
  })),
);

test('api, store, i18n and ui import no screen', () => {
  const isShared = (path: string) => /^\/src\/(api|store|i18n|ui)\//.test(path);
  const fromShared = imports.filter(({ from }) => isShared(from));
  expect(fromShared).not.toEqual([]);
  expect(fromShared.filter(({ to }) => !isShared(to))).toEqual([]);
});

test('static imports form no cycle', () => {
  const visited = new Set<string>();
  const cycles: string[][] = [];
  const visit = (file: string, path: string[]) => {
    if (path.includes(file)) cycles.push([...path.slice(path.indexOf(file)), file]);
    if (visited.has(file)) return;
    visited.add(file);
    for (const { from, to, typeOnly } of imports) if (from === file && !typeOnly) visit(to, [...path, file]);
  };
  for (const file of Object.keys(sources)) visit(file, []);
  expect(cycles).toEqual([]);
});
