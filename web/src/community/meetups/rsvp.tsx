// The RSVP controls, and the ticket shown to confirmed attendees.

import { signal, useSignal } from '@preact/signals';
import { call, type KithError } from '../../api/socket.ts';
import type { AnswerMeetupRequest, AttendanceState, MeetupItem } from '@kith/sdk/types';
import { Icon } from '../../ui/icons.tsx';
import { confirm } from '../../ui/sheet.tsx';
import { pending, enqueue, lastError } from '../../store/outbox.ts';
import { scheduleSync } from '../../store/sync.ts';
import { t } from '../../i18n/index.ts';
import type { MeetupState } from './card.tsx';
import { joinWithDots, isFull, isActive, statusLabel } from './row.tsx';
import { strings } from './strings.ts';
import { capitalize } from '../../i18n/sentence.ts';
import { usersMay } from '../../store/message-limits.ts';

type Rsvp = Pick<AnswerMeetupRequest, 'state' | 'guests' | 'unlisted'>;

const answers = ['GOING', 'MAYBE', 'NOT_GOING'] as const;

/**
 * wished remembers the user's RSVP options for each meetup until the page reloads. All cards and dates of
 * a meetup share them.
 */
const wished = signal<Readonly<Record<string, Rsvp>>>({});

/**
 * RsvpButtons sets the user's RSVP. Clicking the selected option clears it. The options are buttons, not
 * radio inputs, so a stray arrow key can't give up a spot.
 *
 * `wishes` adds the guest count and "Hide my name". Both can be set before responding, so the user's name
 * is never briefly exposed.
 */
export function RsvpButtons({ g, renew, wishes }: MeetupState & { wishes?: boolean }) {
  const { conversation_id = 0, seq, date, mine = {} } = g;
  const key = `${conversation_id} ${seq}`;
  const wish = wished.value[key] ?? {};
  const sent = useSignal<Rsvp | undefined>(undefined); // The optimistic RSVP, shown until the meetup is refetched.
  const sending =
    pending('Meetups.Answer', conversation_id).findLast(({ request }) => request.seq === seq && request.date === date)
      ?.request ?? sent.value;
  if (!isActive(g) || g.organises) return null;
  if (!g.member)
    return (
      usersMay('change_members') && (
        <button class="button" onClick={() => void join(conversation_id, renew)}>
          {strings.joinToAnswer}
        </button>
      )
    );
  if (mine.state === 'REMOVED_BY_ORGANISER')
    return (
      <p class="notice" role="status">
        <Icon name="block" />
        {strings.turnedAway}
      </p>
    );
  const [seated, queued] = [mine.state === 'GOING', mine.state === 'WAITING'];
  const { state, ...rest } = sending ?? { ...mine, state: queued ? 'GOING' : mine.state };
  const guests = (state === 'GOING' ? rest.guests : Math.min(wish.guests ?? 0, g.guests ?? 0)) ?? 0;
  const unlisted = Boolean(state ? rest.unlisted : wish.unlisted);
  const send = async (change: Rsvp) => {
    const answer = { state, guests, unlisted, ...change };
    [sent.value, wished.value] = [answer, { ...wished.value, [key]: answer }];
    await enqueue('Meetups.Answer', {
      conversation_id,
      seq,
      date,
      ...answer,
      guests: answer.state === 'GOING' ? answer.guests : 0,
    }).catch(() => {}); // The outbox shows the error in a toast.
    await renew();
    if (sent.value === answer) sent.value = undefined;
  };
  const press = (to: AttendanceState, e: MouseEvent) => {
    if (to === state && (sending || e.detail > 1)) return; // A double click must not clear the RSVP.
    const act = () => void send({ state: to === state ? undefined : to });
    if (state === 'GOING' && queued)
      confirm(strings.giveUpPlace, strings.giveUpPlaceDescription, strings.leaveList, act);
    else if (state === 'GOING' && seated && g.seats)
      confirm(strings.giveUpSeat, strings.giveUpSeatDescription, strings.giveUp, act);
    else act();
  };
  const want = (change: Rsvp, tell: unknown) => {
    if (tell) void send(change);
    else wished.value = { ...wished.value, [key]: { ...wish, ...change } };
  };
  const going = queued ? strings.answers.WAITING : !seated && isFull(g, guests) ? strings.wait : strings.answers.GOING;
  return (
    <div class="rsvp">
      <div class="replies" role="group" aria-label={strings.areYouGoing}>
        {answers.map((a) => (
          <button
            key={a}
            aria-pressed={a === state}
            class={a !== 'GOING' ? undefined : seated ? 'confirmed' : queued ? 'queued' : undefined}
            onClick={(e) => press(a, e)}
          >
            {a === state && <Icon name={sending || queued ? 'clock' : 'check'} small />}
            {a === 'GOING' ? going : strings.answers[a]}
          </button>
        ))}
      </div>
      <p class={queued ? 'small soft' : 'sr'} role="status">
        {queued ? (
          <>
            <b>{statusLabel(g)}</b>
            {wishes && (
              <>
                <br />
                {strings.waitDescription}
              </>
            )}
          </>
        ) : sending ? (
          capitalize(t.sending)
        ) : (
          seated && strings.youGo
        )}
      </p>
      {wishes && state !== 'NOT_GOING' && (
        <div class="rsvp-options small">
          <label title={strings.unlistedDescription}>
            <input
              type="checkbox"
              checked={unlisted}
              aria-description={strings.unlistedDescription}
              onChange={(e) => want({ unlisted: e.currentTarget.checked }, state)}
            />
            {strings.unlisted}
          </label>
          {Boolean(g.guests || guests) && (
            <Guests
              now={guests}
              most={Math.max(guests, g.guests ?? 0)}
              set={(n) => want({ guests: n }, state === 'GOING')}
            />
          )}
        </div>
      )}
    </div>
  );
}

const Guests = ({ now, most, set }: { now: number; most: number; set: (n: number) => void }) => (
  <span class="value">
    <select aria-label={strings.guests} value={now} onChange={(e) => set(e.currentTarget.selectedIndex)}>
      {Array.from({ length: most + 1 }, (_, n) => (
        <option key={n} value={n}>
          {n ? strings.withGuests(n) : strings.alone}
        </option>
      ))}
    </select>
    <Icon name="down" small />
  </span>
);

/** join joins the tribe, or opens the join request form if the tribe requires approval. */
async function join(conversation_id: number, renew: () => Promise<void>) {
  try {
    const { join_rule, question } = await call('Tribes.Get', { conversation_id });
    if (join_rule === 'BY_REQUEST')
      return void import('../tribes/manage.tsx').then((m) =>
        m.askToJoin({ conversation_id, question }, async () => {
          lastError.value = strings.requested;
        }),
      );
    await enqueue('Groups.Join', { conversation_id });
    scheduleSync();
    await renew();
  } catch (error) {
    lastError.value = (error as KithError).message;
  }
}

export function Ticket({ g }: { g: MeetupItem }) {
  const { code, guests = 0, arrived } = g.mine ?? {};
  if (!code || !isActive(g)) return null;
  return (
    <div class="ticket" role="group" aria-label={strings.ticket}>
      <p class="grow">
        <b>
          {arrived && <Icon name="check" small />}
          {joinWithDots(arrived ? strings.checkedIn : strings.ticket, guests && strings.withGuests(guests))}
        </b>
        {!arrived && <span class="small">{strings.ticketDescription}</span>}
      </p>
      <code dir="ltr" translate={false}>
        {code}
      </code>
    </div>
  );
}
