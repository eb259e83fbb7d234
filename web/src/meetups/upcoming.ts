// What other screens need to know about meetups before they load the screens of these.

import { call } from '../api/socket.ts';
import type { MeetupItem } from '../api/types.gen.ts';
import { toTribe } from '../route.ts';
import type { SyncEvent } from '../store/sync.ts';
import { affectsVisibility, useQuery } from '../tribes/queries.ts';

/** toDate is the address of the post of a meetup, with one of its dates chosen. */
export const toDate = ({ conversation_id = 0, seq = 0, date = 0, dates }: MeetupItem) =>
  date && dates !== 1 ? toTribe(conversation_id, seq, date) : toTribe(conversation_id, seq);

/** affectsMeetup says whether an event may change a meetup, or without `seq` any of a tribe. */
export function affectsMeetup(event: SyncEvent, conversation: number | undefined, seq?: number): boolean {
  if (affectsVisibility(event, conversation)) return true;
  if (
    event.conversation !== conversation ||
    !['MeetupChanged', 'AttendanceChanged', 'PostChanged', 'MessageRevoked'].includes(event.type)
  )
    return false;
  return !seq || (event as { body: { seq?: number } }).body.seq === seq;
}

/** So many stand beside the posts: the next one, and those after it. */
const beside = 4;

/** useUpcoming returns the next meetups of a tribe. What happens to other posts makes nobody ask. */
export function useUpcoming(conversation_id: number) {
  const [coming, renew] = useQuery(
    async () => (await call('Meetups.List', { conversation_id, once: true, limit: beside })).meetups ?? [],
    (event): boolean =>
      event.type === 'MeetupChanged' || affectsVisibility(event, conversation_id)
        ? affectsMeetup(event, conversation_id)
        : Boolean(coming.value?.some((g) => affectsMeetup(event, conversation_id, g.seq))),
  );
  return { coming: coming.value ?? [], renew };
}
