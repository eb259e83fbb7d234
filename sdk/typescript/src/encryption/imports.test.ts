import { expect, test } from 'vitest';

const core = import.meta.glob<string>(['../*.ts', '../node/*.ts', '!../encryption.ts', '!**/*.test.ts'], {
  query: '?raw',
  import: 'default',
  eager: true,
});
const engine = import.meta.glob<string>('./engine/*.ts', { query: '?raw', import: 'default', eager: true });

function matching(sources: Record<string, string>, pattern: RegExp) {
  expect(sources).not.toEqual({});
  return Object.keys(sources).filter((path) => pattern.test(sources[path]!));
}

test('the core imports neither encryption nor its optional dependencies', () =>
  expect(matching(core, /'(\.+\/encryption[./]|@matrix-org|age-encryption|valibot)/)).toEqual([]));

test('the engine imports only itself, its libraries and the API types', () =>
  expect(matching(engine, /from '\.\.\/(?!\.\.\/types\.ts)|preact|import\(/)).toEqual([]));
