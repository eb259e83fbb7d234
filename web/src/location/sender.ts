// Says where the person is, for the live locations that this device has begun. A point is sent once and never waits
// in the outbox: late, it would say where they were.

import { computed, signal } from '@preact/signals';
import { call, connected } from '../api/socket.ts';
import type { LivePoint, OwnLiveResponseItem as Item } from '../api/types.gen.ts';
import { outbox, pending, enqueue, isProtective } from '../store/outbox.ts';
import { ownShares } from './state.ts';
import { isDue, sendPolicy, type SentPoint } from './points.ts';
import { removeShare, shares } from './shares.ts';

export type Failure = 'denied' | 'noFix' | 'noService' | 'rough';

/** A fix may take `patience` ms and be `age` ms old. The server takes none that is rougher than so many m. */
const fixes = { timeout: 20_000, age: 5000, roughest: 1500 };

/** locate throws a Failure. Each point is a new fix: a browser gives none to a tab in the background, and an old one would lie. */
export const locate = () =>
  new Promise<LivePoint>((resolve, reject) => {
    if (!isSecureContext || !navigator.geolocation) return reject('noService');
    navigator.geolocation.getCurrentPosition(
      ({ coords: { latitude, longitude, accuracy, heading } }) =>
        accuracy > fixes.roughest
          ? reject('rough')
          : resolve({
              latitude,
              longitude,
              accuracy_m: Math.ceil(accuracy),
              heading: Number.isFinite(heading) ? Math.round(heading!) || 360 : 0,
            }),
      (error) => reject(error.code === error.PERMISSION_DENIED ? 'denied' : 'noFix'),
      { enableHighAccuracy: true, timeout: fixes.timeout, maximumAge: fixes.age },
    );
  });

/** locationError is why no point is sent. */
export const locationError = signal<Failure | undefined>(undefined);

/** stop uses the outbox. From the press on no point is sent, also if the server cannot be reached. */
export const stop = (conversation: number, seq: number) =>
  void enqueue('Live.Stop', { conversation_id: conversation, seq }).then(
    () => removeShare(conversation, seq),
    () => {},
  ); // The page shows a refusal.
export const stopping = (conversation: number, seq: number) =>
  pending('Live.Stop', conversation).some((s) => s.request.seq === seq);

const shareOf = (item: Item) => shares(item.conversation_id!).value.list.find((s) => s.seq === item.seq);

/** reported needs the word of the chat, too: what this device has kept may have been stopped from another one. */
const reported = computed(() =>
  (connected.value && !outbox.value.some(isProtective) ? (ownShares.value.live ?? []) : []).filter(
    (i) => i.here && shareOf(i) && !stopping(i.conversation_id!, i.seq!),
  ),
);

/** chosen has the distances for an alert that were chosen since the page was opened. Other tabs would undo one that they do not know. */
const chosen = signal<Record<string, number>>({});
const tabs = new BroadcastChannel('kith-near');
tabs.onmessage = ({ data }) => {
  chosen.value = { ...chosen.value, ...data };
};
const keyOf = (item: Item) => `${item.conversation_id}/${item.seq}`;

export const alertRadius = (item: Item) => chosen.value[keyOf(item)] ?? shareOf(item)?.near_m ?? 0;

export function setAlertRadius(item: Item, metres: number) {
  chosen.value = { ...chosen.value, [keyOf(item)]: metres };
  tabs.postMessage(chosen.value);
}

/** said is by chat, like the server's pace, which also drops the first point of a new live location. */
const said = new Map<number, SentPoint & { seq: number; near: number }>();
const asked = { at: 0, running: false };

/** waits says that a live location cannot wait for its next point. One that has none may have lost it to another tab's pace. */
function waits(item: Item): boolean {
  const last = said.get(item.conversation_id!);
  return (
    !last ||
    ((last.seq !== item.seq || last.near !== alertRadius(item) || !shareOf(item)?.point) &&
      Date.now() - last.at >= sendPolicy.pace)
  );
}

async function report() {
  const urgent = !locationError.value && reported.value.some(waits);
  if (!reported.value.length) locationError.value = undefined;
  if (asked.running || !reported.value.length || (!urgent && Math.abs(Date.now() - asked.at) < sendPolicy.soonest))
    return;
  asked.running = true;
  const point = await locate().catch((why: Failure) => {
    locationError.value = why;
  });
  Object.assign(asked, { at: Date.now(), running: false });
  if (!point) return;
  locationError.value = undefined;
  for (const item of reported.value) {
    // As it is now: they may have stopped meanwhile.
    const [conversation_id, seq] = [item.conversation_id!, item.seq!];
    const [last, next] = [said.get(conversation_id), { point, near: alertRadius(item), at: asked.at, seq }];
    if (!waits(item) && !(last?.seq === seq && isDue(last, next))) continue;
    said.set(conversation_id, next);
    call('Live.Move', { conversation_id, seq, point, near_m: next.near }).catch(() => {}); // The next point follows within a minute.
  }
}

/** pollInterval is how often the page looks whether a point is wanted, in ms. */
const pollInterval = 500;
setInterval(() => void report(), pollInterval);
