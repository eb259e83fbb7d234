// Loads the strings of one language. Each feature has an i18n directory with one module per language; for example,
// en.ts exports `en`. The modules in bundles/ combine them into two files per language: one that the first render needs,
// and one that adds the optional features.

import { nativeApp } from '../api/platform.ts';

const bundles = {
  en: () => import('./bundles/en.ts'),
  ru: () => import('./bundles/ru.ts'),
  zh: () => import('./bundles/zh.ts'),
};

const fullBundles = {
  en: () => import('./bundles/en-all.ts'),
  ru: () => import('./bundles/ru-all.ts'),
  zh: () => import('./bundles/zh-all.ts'),
};

type Language = keyof typeof bundles;

/** The language that was loaded last, and whether that included the optional features. */
let loaded: { language: Language; hasAll: boolean } | undefined;

/** The Kith app has the files locally, and replaces some strings of optional features. */
let needsAll = Boolean(nativeApp);

const stringsByDirectory = new Map<string, object>();

/**
 * stringsOf returns the strings of a directory below src, such as "files". The object is updated in place when
 * the language changes, so read it during rendering.
 */
export function stringsOf<Strings extends object>(directory: string): Strings {
  if (!stringsByDirectory.has(directory)) stringsByDirectory.set(directory, {});
  return stringsByDirectory.get(directory) as Strings;
}

function apply(bundle: Record<string, object>): void {
  for (const [path, strings] of Object.entries(bundle)) {
    const directory = path.slice('/src/'.length, path.indexOf('/i18n/'));
    Object.assign(stringsOf(directory), strings);
  }
}

/** loadStrings downloads a language and updates the strings that are in use. It rejects if the download fails. */
export async function loadStrings(language: Language): Promise<void> {
  const hasAll = needsAll;
  const bundle = await (hasAll ? fullBundles : bundles)[language]();
  if (needsAll && !hasAll) return loadStrings(language); // A feature has loaded meanwhile.
  apply(bundle.default);
  loaded = { language, hasAll };
  nativeApp?.loadStrings?.(language);
}

/** loadAllStrings adds the strings of the optional features. It rejects if the download fails. */
export async function loadAllStrings(): Promise<void> {
  needsAll = true;
  const before = loaded;
  if (!before || before.hasAll) return;
  const bundle = await fullBundles[before.language]();
  if (loaded !== before) return; // Another call, or a change of language, has loaded them meanwhile.
  apply(bundle.default);
  loaded = { language: before.language, hasAll: true };
}

/** withStrings resolves to an optional feature's module once its strings have loaded too. */
export async function withStrings<Module>(loading: Promise<Module>): Promise<Module> {
  const [module] = await Promise.all([loading, loadAllStrings()]);
  return module;
}
