// The words of the screens about accounts. They are loaded with these screens, in the language
// of the page.

import { also } from '../text/index.ts';
import type { Words } from './text/en.ts';

/** say is read when something is drawn, like `t`. */
export let say: Words;

await also(async (next) => { say = (await import(`./text/${next}.ts`))[next]; });
