// A log is the part of a conversation that this device has: messages without gaps between
// them. These functions change nothing; they return what it is then.

import type { Event, Events } from '../api/types.gen.ts';

export type EventOf<T extends keyof Events> = Extract<Event, { type: T }>;
export type Message = EventOf<'MessageSent'> & { seq: number };
/** A Hole stands where the person may not see a part. It is not shown, but paging goes on from it. */
export type Row = Message | (EventOf<'Hole'> & { seq: number });

export interface Log {
  rows: readonly Row[];
  before: boolean; // There is more before the first row,
  after: boolean; // and after the last: new messages do not belong here yet.
}

/** A Page is how the server answers. */
export interface Page {
  events?: Event[];
  more_before?: boolean;
  more_after?: boolean;
}

export const empty: Log = { rows: [], before: true, after: false };

const isRow = (e: Event): e is Row => e.type === 'MessageSent' || e.type === 'Hole';
export const isMessage = (row: Row): row is Message => row.type === 'MessageSent';
export const messagesOf = (log: Log) => log.rows.filter(isMessage);

/** firstSeq is where older messages end, lastSeq where newer ones begin. */
export const firstSeq = (log: Log) => {
  const row = log.rows[0];
  return row && (isMessage(row) ? row.seq : (row.body.from ?? row.seq));
};
export const lastSeq = (log: Log) => log.rows.at(-1)?.seq;

export function fromPage(page: Page): Log {
  return {
    rows: (page.events ?? []).filter(isRow),
    before: Boolean(page.more_before),
    after: Boolean(page.more_after),
  };
}

/** prependPage puts the page that ends where the log begins in front of it. */
export function prependPage(log: Log, page: Page): Log {
  const { rows, before } = fromPage(page);
  return { rows: [...rows, ...log.rows], before, after: log.after };
}

/** appendPage appends the page that begins where the log ends. */
export function appendPage(log: Log, page: Page): Log {
  const { rows, after } = fromPage(page);
  return { rows: [...log.rows, ...rows], before: log.before, after };
}

/** mergeLatest brings a log up to the newest page. If the two do not touch, only the page is left. */
export function mergeLatest(log: Log, page: Page): Log {
  const next = fromPage(page);
  const from = firstSeq(next) ?? 0;
  const to = lastSeq(next) ?? 0;
  const live = log.after ? [] : log.rows;
  const kept = next.before && (live.at(-1)?.seq ?? 0) >= from ? live.filter((r) => r.seq < from) : [];
  const since = live.filter((r) => r.seq > to); // They came while the page was on its way.
  return { rows: [...kept, ...next.rows, ...since], before: kept.length ? log.before : next.before, after: false };
}

/** keepNewest leaves at most so many of the newest rows. */
export const keepNewest = (log: Log, most: number): Log =>
  log.rows.length > most ? { ...log, rows: log.rows.slice(-most), before: true } : log;

/** beginsAfter says whether there may be a gap between a seq and the part that is here. */
export const beginsAfter = (log: Log, seq: number) => log.before && seq < (firstSeq(log) ?? Infinity);

/** lacks says whether a message is missing in the part that is here. One before that part would make paging skip all in between. */
export const lacks = (log: Log, seq: number) =>
  !log.after && !(log.before && seq < (firstSeq(log) ?? 0)) && !log.rows.some((r) => r.seq === seq);

/** put inserts a row at its place, or replaces the one that is there. */
export function put(log: Log, row: Row): Log {
  const rows = [...log.rows];
  let i = rows.length;
  while (i > 0 && rows[i - 1]!.seq > row.seq) i--;
  const there = i > 0 && rows[i - 1]!.seq === row.seq;
  rows.splice(there ? i - 1 : i, there ? 1 : 0, row);
  return { ...log, rows };
}

/** find returns the message with a seq, if it is here. */
export function find(log: Log | undefined, seq: number): Message | undefined {
  const row = log?.rows.find((r) => r.seq === seq);
  return row && isMessage(row) ? row : undefined;
}

/** without drops messages that were deleted for this person. */
export const without = (log: Log, seqs: readonly number[]): Log => dropping(log, (seq) => seqs.includes(seq));

/** overdue says whether the time of a message that deletes itself is over. */
export const overdue = (row: Row, now: number) =>
  isMessage(row) && now >= row.at! + 1000 * (row.body.auto_delete_seconds ?? Infinity);

/** expired are the seqs of the overdue rows, and of overdue messages that are only quoted. A quote has no time, but is older than its answer. */
export const expired = (rows: readonly Row[], now: number): number[] =>
  rows.flatMap((row) => {
    const quoted =
      isMessage(row) && row.body.replied ? [{ ...row, seq: row.body.reply_to!, body: row.body.replied }] : [];
    return [row, ...quoted].filter((one) => overdue(one, now)).map((one) => one.seq);
  });

/** applyEvent is what a log is when an event has happened. */
export function applyEvent(log: Log, event: Event): Log {
  switch (event.type) {
    case 'MessageSent':
      return log.after ? log : put(log, event as Message);
    case 'MessageEdited':
      return event.body.message ? says(log, event.body.seq!, event.body.message) : log;
    case 'MessageRevoked':
      return says(log, event.body.seq!, { revoked: true });
    case 'MessagesHidden':
      return without(log, event.body.seqs ?? []);
    case 'MessagesExpired': {
      const { from = 0, through = 0 } = event.body;
      return dropping(log, (seq) => seq >= from && seq <= through);
    }
    default:
      return log;
  }
}

/** dropping removes messages: where they stand, and where others quote them. */
function dropping(log: Log, gone: (seq: number) => boolean): Log {
  const unquoted = (r: Row) =>
    isMessage(r) && r.body.reply_to && gone(r.body.reply_to)
      ? { ...r, body: { ...r.body, replied: undefined, replied_by: undefined } }
      : r;
  return { ...log, rows: log.rows.filter((r) => !gone(r.seq)).map(unquoted) };
}

/** says changes what a message says: where it stands, and where others quote it. */
function says(log: Log, seq: number, body: Message['body']): Log {
  if (!log.rows.some((r) => r.seq === seq || (isMessage(r) && r.body.reply_to === seq))) return log;
  return {
    ...log,
    rows: log.rows.map((row) => {
      if (!isMessage(row)) return row;
      if (row.seq === seq)
        return {
          ...row,
          body: body.revoked
            ? body
            : { ...body, reply_to: row.body.reply_to, replied: row.body.replied, replied_by: row.body.replied_by },
        };
      if (row.body.reply_to === seq) return { ...row, body: { ...row.body, replied: body } };
      return row;
    }),
  };
}
