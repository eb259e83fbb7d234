// Rules for imports. They cover import(), type imports and the imports of tests. See "Layers" in web/README.md.

import { expect, test } from 'vitest';
import en from './i18n/bundles/en.ts';
import ru from './i18n/bundles/ru.ts';
import zh from './i18n/bundles/zh.ts';

/** The folders of screens, by area. A folder may import only the folders that are listed after it. */
const areas = {
  platform: ['portal', 'console'],
  moderation: ['help', 'staff', 'account-cases', 'audit', 'rights', 'sanctions', 'service', 'cases'],
  e2ee: ['encryption'],
  identity: ['import', 'diagnostics', 'legal', 'accounts'],
  users: ['profiles', 'people', 'start'],
  community: ['feed', 'albums', 'meetups', 'tribes'],
  automation: ['agents', 'assistant', 'bots', 'inline', 'translate'],
  billing: ['ads', 'payments', 'premium', 'sponsored'],
  chats: ['rooms', 'dialogs', 'groups', 'folders', 'public'],
  location: ['live', 'nearby', 'towns', 'map'],
  messaging: [
    'imports',
    'calls',
    'threads',
    'catchup',
    'gifs',
    'messages',
    'cards',
    'search',
    'stickers',
    'files',
    'push',
  ],
};

/** The folders that every client has. The other folders of screens are optional. */
const required = [
  'identity/legal',
  'identity/accounts',
  'users/profiles',
  'users/people',
  'users/start',
  'chats/dialogs',
  'chats/groups',
  'chats/folders',
  'chats/public',
  'messaging/messages',
  'messaging/cards',
  'messaging/search',
  'messaging/stickers',
  'messaging/files',
  'messaging/push',
];

const folders = Object.entries(areas).flatMap(([area, names]) => names.map((name) => `${area}/${name}`));

/** The layers, from top to bottom. The paths of one layer may import each other. */
const layers = [
  ['main.tsx', 'features.ts', 'offline.ts', 'shortcuts.ts', 'worker.ts', 'imports.test.ts'],
  ['app'],
  ...folders.map((folder) => [folder]),
  ['components'],
  ['slots'],
  ['ui'],
  ['store', 'api', 'i18n', 'route.ts'],
  ['slot.ts', 'slot.test.ts'],
];

const featureList = '/src/features.ts';

const sources = import.meta.glob<string>('/src/**/*.{ts,tsx}', {
  query: '?raw',
  import: 'default',
  eager: true,
});

const relativeImport = /(?:^(?:import|export) (type )?(?:[\w\s{},*]+ from )?|(import|vi\.\w+)\(\s*)'(\.[^']+)'/gm;

const imports = Object.entries(sources)
  .flatMap(([from, source]) =>
    [...source.matchAll(relativeImport)].map(({ 1: type, 2: call, 3: path, index }) => ({
      from,
      to: new URL(path!, `file:///web${from}`).pathname.replace(/^\/web\/src\//, '/src/'),
      isStatic: !type && !call,
      isLazy: Boolean(call),
      before: source.slice(Math.max(0, index - 60), index),
    })),
  )
  .filter(({ to }) => to.startsWith('/src/'));

const isIn = (file: string, path: string): boolean => `${file}/`.startsWith(`/src/${path}/`);

/** layerOf returns the index of a file's layer, or -1 if it has none. */
const layerOf = (file: string): number => layers.findIndex((paths) => paths.some((path) => isIn(file, path)));

/** optionalFolderOf returns the folder of a file that belongs to an optional feature. */
const optionalFolderOf = (file: string): string | undefined =>
  folders.find((folder) => isIn(file, folder) && !required.includes(folder));

const isFeatureModule = (file: string): boolean => /\/feature\.tsx?$/.test(file);

const describe = ({ from, to }: (typeof imports)[number]): string => `${from} imports ${to}`;

test('every module belongs to a layer', () => {
  expect(Object.keys(sources).filter((file) => layerOf(file) < 0)).toEqual([]);
});

// Each area has layers of its own, so this also rules out a cycle through two areas.
test('no module imports a higher layer', () => {
  expect(imports.map(describe)).toContain('/src/app/app.tsx imports /src/app/settings/settings.tsx'); // An import().
  expect(imports.filter(({ from, to }) => layerOf(to) < layerOf(from)).map(describe)).toEqual([]);
});

test('static imports form no cycle', () => {
  const visited = new Set<string>();
  const cycles: string[][] = [];
  const visit = (file: string, path: string[]) => {
    if (path.includes(file)) cycles.push([...path.slice(path.indexOf(file)), file]);
    if (visited.has(file)) return;
    visited.add(file);
    for (const { from, to, isStatic } of imports) if (from === file && isStatic) visit(to, [...path, file]);
  };
  for (const file of Object.keys(sources)) visit(file, []);
  expect(cycles).toEqual([]);
});

test('only the list of features and other optional features import an optional feature', () => {
  const others = imports.filter(({ from }) => from !== featureList && !optionalFolderOf(from));
  expect(others.filter(({ to }) => optionalFolderOf(to)).map(describe)).toEqual([]);
});

test('the list imports the feature module of every folder, and no other module does', () => {
  const expected = Object.keys(sources)
    .filter(isFeatureModule)
    .map((file) => `${featureList} imports ${file}`);
  const actual = imports.filter(({ from, to }) => from === featureList || isFeatureModule(to)).map(describe);
  expect(actual.sort()).toEqual(expected.sort());
});

/** initialModules returns the modules that a file loads through static imports. */
function initialModules(file: string, found = new Set<string>()): Set<string> {
  found.add(file);
  for (const { from, to, isStatic } of imports)
    if (from === file && isStatic && !found.has(to)) initialModules(to, found);
  return found;
}

test('an optional feature loads its strings with its code', () => {
  const initial = initialModules(featureList);
  expect([...initial].filter((file) => optionalFolderOf(file) && file.endsWith('strings.ts'))).toEqual([]);
  const entries = imports.filter(({ from, to, isLazy }) => isLazy && initial.has(from) && optionalFolderOf(to));
  const waitsForStrings = /(withStrings\(|loadAllStrings\(\)\s*\.then\(\(\) =>)\s*$/;
  expect(entries.filter(({ before }) => !waitsForStrings.test(before)).map(describe)).toEqual([]);
});

test('the first file of each language has the strings of exactly the required folders', () => {
  for (const [language, bundle] of Object.entries({ en, ru, zh })) {
    const files = Object.keys(sources).filter((file) => file.endsWith(`/i18n/${language}.ts`));
    expect(Object.keys(bundle).sort()).toEqual(files.filter((file) => !optionalFolderOf(file)).sort());
  }
});
