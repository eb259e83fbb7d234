// Small meetup helpers that other screens can import without loading the meetup UI.

import { call } from '../api/socket.ts';
import { throttled } from '../api/throttle.ts';
import type { MeetupItem } from '@kith/sdk/types';
import { toTribe } from '../route.ts';
import type { SyncEvent } from './sync.ts';
import { affectsVisibility, useConversationPolling, useQuery } from './queries.ts';

/** toDate returns the URL of a meetup's post with the item's date selected. */
export const toDate = ({ conversation_id = 0, seq = 0, date = 0, dates }: MeetupItem) =>
  date && dates !== 1 ? toTribe(conversation_id, seq, date) : toTribe(conversation_id, seq);

/**
 * affectsMeetup reports whether an event may change the meetup at `seq`, or any meetup in the tribe if
 * `seq` is omitted.
 */
export function affectsMeetup(event: SyncEvent, conversation: number | undefined, seq?: number): boolean {
  if (affectsVisibility(event, conversation)) return true;
  if (
    event.conversation !== conversation ||
    !['MeetupChanged', 'AttendanceChanged', 'PostChanged', 'MessageRevoked'].includes(event.type)
  )
    return false;
  return !seq || (event as { body: { seq?: number } }).body.seq === seq;
}

/** The number of upcoming meetups in a tribe's sidebar. */
const beside = 4;

/** useUpcoming returns a tribe's next few meetups. Changes to unrelated posts don't trigger a refetch. */
export function useUpcoming(conversation_id: number) {
  const [coming, renew] = useQuery(
    async () => (await call('Meetups.List', { conversation_id, once: true, limit: beside })).meetups ?? [],
    (event): boolean =>
      event.type === 'MeetupChanged' || affectsVisibility(event, conversation_id)
        ? affectsMeetup(event, conversation_id)
        : Boolean(coming.value?.some((g) => affectsMeetup(event, conversation_id, g.seq))),
  );
  useConversationPolling(conversation_id, () => coming.value?.length && throttled(renew)); // Others' RSVPs send no event.
  return { coming: coming.value ?? [], renew };
}
