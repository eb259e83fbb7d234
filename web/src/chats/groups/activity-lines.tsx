// Renders a run of group changes between two messages.

import type { GroupActivity } from '@kith/sdk/types';
import { me, nameOf, person } from '../../store/state.ts';
import { formatDateTime, formatList } from '../../i18n/index.ts';
import { mergeActivity, type ActivityLine } from './activity-runs.ts';
import { strings } from './strings.ts';

/** A run with more lines than this is collapsed, except for its last line, unless it lets a bot read messages. */
const maxLines = 4;
/** Maximum number of names in one line. */
const maxNames = 5;

interface Props {
  items: GroupActivity[];
  channel: boolean;
  /** In an encrypted group, changes of members come from this device, which does not know who made them. */
  encrypted: boolean;
}

export function ActivityLines({ items, channel, encrypted }: Props) {
  const merged = mergeActivity(items);
  const lines = merged.map((line) => (
    <p key={line.seq} title={formatDateTime(line.at!)}>
      {describe(line, channel, encrypted)}
      {line.reading_bot_ids?.map((id) => (
        <span key={id}>
          <br />
          {strings.activity.botReadsAll(isolate(nameOf(person(id))))}
        </span>
      ))}
    </p>
  ));
  const collapses = lines.length > maxLines && !merged.some((line) => line.reading_bot_ids?.length);
  const collapsed = collapses ? lines.splice(0, lines.length - 1) : [];
  return (
    <li class="group-activity small soft">
      {collapsed.length > 0 && (
        <details>
          <summary>{strings.activity.updates(collapsed.length)}</summary>
          {collapsed}
        </details>
      )}
      {lines}
    </li>
  );
}

/** isolate keeps a right-to-left name from reordering the sentence around it. */
const isolate = (name: string) => `\u2068${name}\u2069`;

function describe(
  { kind, by, users, others = 0, name = '' }: ActivityLine,
  channel: boolean,
  encrypted: boolean,
): string {
  const text = strings.activity;
  const display = (id: string, you: string) => (id === me.value ? you : isolate(nameOf(person(id))));
  const list = (you: string) => {
    const named = users.toSorted((a, b) => Number(b === me.value) - Number(a === me.value)).slice(0, maxNames);
    const rest = others + users.length - named.length;
    return formatList(named.map((id) => display(id, you)).concat(rest ? text.others(rest) : []));
  };
  const actor = by ? display(by, text.you) : '';
  const mine = by === me.value;
  switch (kind) {
    case 'CHAT_CREATED':
      return channel ? text.channelCreated : text.created(actor, mine);
    case 'JOINED':
      return text.joined(list(text.you), mine || users.length > 1);
    case 'LEFT':
      return text.left(list(text.you), mine || users.length > 1);
    case 'MEMBERS_ADDED':
      if (encrypted) return text.gainedAccess(list(text.you), users.length > 1);
      return text.added(actor, list(text.youAsObject), mine);
    case 'MEMBER_REMOVED':
      if (encrypted) return text.lostAccess(list(text.you), users.length > 1);
      return text.removed(actor, list(text.youAsObject), mine);
    case 'BOT_PROMOTED':
      return text.botPromoted(actor, list(text.youAsObject), mine);
    case 'RENAMED':
      return text.renamed(actor, isolate(name), mine);
    case 'PHOTO_CHANGED':
      return text.photoChanged(actor, mine);
    case 'PHOTO_REMOVED':
      return text.photoRemoved(actor, mine);
    default:
      return '';
  }
}
