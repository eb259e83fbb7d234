// Strings for locations, in the current language.

import { strings as nearby } from '../nearby/strings.ts';
import { serverNow } from '../../store/time.ts';
import { formatDuration, locale } from '../../i18n/index.ts';
import { stringsOf } from '../../i18n/strings.ts';
import type { Failure } from './sender.ts';
import { minuteTick } from './shares.ts';
import type { Strings } from './i18n/en.ts';

export const strings = stringsOf<Strings>('location/live');

export const failureMessage = (failure: Failure) => (failure === 'rough' ? strings.rough : nearby.troubles[failure]);

/** formatTimeLeft formats the time remaining: in minutes if under 2 hours, otherwise in hours. */
export function formatTimeLeft(until: number): string {
  void minuteTick.value;
  const minutes = Math.max(1, Math.round((until - serverNow()) / 60_000));
  return strings.left(formatDuration(minutes < 120 ? minutes * 60 : Math.round(minutes / 60) * 3600));
}

/** formatTimeAgo formats the time since `at`: in minutes if under 2 hours, otherwise in hours. */
export function formatTimeAgo(at: number): string {
  const minutes = Math.floor((serverNow() - at) / 60_000);
  const words = new Intl.RelativeTimeFormat(locale());
  return minutes < 120 ? words.format(-minutes, 'minute') : words.format(-Math.round(minutes / 60), 'hour');
}
