// Where the person is, for as long as this page is open. The browser's point stays here: only its district is told.

import { effect, signal, useSignal } from '@preact/signals';
import { Icon } from '../look/icons.tsx';
import { refusal } from '../store/outbox.ts';
import { me } from '../store/state.ts';
import { say as ofTribes } from '../tribes/words.ts';
import { say } from './words.ts';

export const district = signal('');
effect(() => { void me.value; district.value = ''; });

export function NearMe() {
  const locating = useSignal(false);
  const toggle = async () => {
    if (district.value || locating.value) return void ([district.value, locating.value] = ['', false]);
    locating.value = true;
    const found = await import('../tribes/home.ts').then((m) => m.district()).catch(() => '');
    if (!locating.value) return; // They have turned it off meanwhile.
    [district.value, locating.value] = [found, false];
    if (!found) refusal.value = ofTribes.noFix;
  };
  return <button class="button little near-me" aria-pressed={Boolean(district.value)} aria-busy={locating.value} onClick={() => void toggle()}><Icon name="place" small />{say.nearMe}</button>;
}

export const NearSays = () => (district.value ? <p class="small faint">{say.nearSays}</p> : null);
