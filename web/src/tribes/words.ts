// The words of tribes, pages and posts. They are loaded with these screens, in the language of the page.

import { also, type Language } from '../text/index.ts';
import type { Words } from './text/en.ts';

const load: Record<Language, () => Promise<Words>> = {
  en: async () => (await import('./text/en.ts')).en,
  ru: async () => (await import('./text/ru.ts')).ru,
  zh: async () => (await import('./text/zh.ts')).zh,
};

/** say is read when something is drawn, like `t`. */
export let say: Words;

await also(async (next) => { say = await load[next](); });
