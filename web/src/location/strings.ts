// The words of locations. They are loaded with their screens, in the language of the page.

import { say as nearby } from '../nearby/strings.ts';
import { serverNow } from '../store/time.ts';
import { language, lasting } from '../i18n/index.ts';
import { wordsFrom } from '../i18n/load.ts';
import type { Failure } from './sender.ts';
import { minute } from './shares.ts';
import type { Words } from './i18n/en.ts';

export const say = await wordsFrom<Words>((next) => import(`./i18n/${next}.ts`));

export const why = (failure: Failure) => (failure === 'rough' ? say.rough : nearby.troubles[failure]);

/** left says how long something still lasts: in minutes, and from two hours on in hours. */
export function left(until: number): string {
  void minute.value;
  const minutes = Math.max(1, Math.round((until - serverNow()) / 60_000));
  return say.left(lasting(minutes < 120 ? minutes * 60 : Math.round(minutes / 60) * 3600));
}

/** ago says how long ago something was, in the units of `left`. */
export function ago(at: number): string {
  const minutes = Math.floor((serverNow() - at) / 60_000);
  const words = new Intl.RelativeTimeFormat(language.value);
  return minutes < 120 ? words.format(-minutes, 'minute') : words.format(-Math.round(minutes / 60), 'hour');
}
