// Combines the initial and lazy-loaded strings. Lazy-loaded screens import `t` from this module.

import { registerStrings, type Language } from './index.ts';
import type { Text } from './en.ts';
import type { LazyStrings } from './lazy/en.ts';

export * from './index.ts';

const words: Record<Language, () => Promise<LazyStrings>> = {
  en: async () => (await import('./lazy/en.ts')).en,
  ru: async () => (await import('./lazy/ru.ts')).ru,
  zh: async () => (await import('./lazy/zh.ts')).zh,
};

export let t: Text & LazyStrings;

await registerStrings(async (next, first) => {
  t = { ...first, ...(await words[next]()) };
});
