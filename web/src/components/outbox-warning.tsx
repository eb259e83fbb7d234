// Warns about changes that expired in the outbox without a response from the server.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { titleOf } from '../store/titles.ts';
import { load, save } from '../store/persist.ts';
import { laneOf, droppedCount, type OutboxItem } from '../store/outbox.ts';
import { dialog } from '../store/state.ts';
import { formatDateTime, t } from '../i18n/index.ts';
import { Icon } from '../ui/icons.tsx';

/** OutboxWarning shows one expired change at a time, so that the user sees each before dismissing it. */
export function OutboxWarning() {
  const undone = useSignal<readonly OutboxItem[]>([]);
  useEffect(
    () =>
      void load<OutboxItem>('undone:').then((kept) => {
        undone.value = [...kept.values()].sort((a, b) => a.at - b.at);
      }),
    [droppedCount.value],
  );
  const [change, ...rest] = undone.value;
  const close = () => {
    if (change) void save(`undone:${change.id}`, undefined);
    undone.value = rest;
    void save('warned', (droppedCount.value = rest.length));
  };
  return (
    <div class="banner" role="alert">
      <Icon name="warn" small />
      <div class="grow outbox-warning" tabIndex={0}>
        {t.mayBeUndone}
        {change && <Change of={change} />}
      </div>
      <button class="button little" onClick={close}>
        {t.close}
      </button>
    </div>
  );
}

/** Change categories by API method. The first matching pattern wins. */
const kinds = Object.entries({
  edit: /^Messages\.Edit$/,
  forward: /^Messages\.Forward$/,
  messages: /^(Messages|Reactions|Pins|Polls|Timers)\./,
  privacy: /^(Privacy|Modes|Consents|Nearby|Live|Assistants)\./,
  members: /^(Groups|Channels|Tribes|Rooms|Places)\./,
  people: /^(Friends|Contacts|Pages)\./,
  profile: /^Profiles\./,
  other: /./,
}) as [keyof typeof t.undone, RegExp][];

/**
 * Change describes an expired change. It includes the text of an edit, because this may be the only copy.
 * For hidden chats it omits the title and text.
 */
function Change({ of }: { of: OutboxItem }) {
  const d = dialog(laneOf(of) ?? 0);
  const [kind] = kinds.find(([, methods]) => methods.test(of.method))!;
  const named = d && !d.settings?.hidden;
  return (
    <p class="small">
      <b>{t.undone[kind]}</b> ·{' '}
      {named && (
        <>
          <bdi>{titleOf(d)}</bdi> ·{' '}
        </>
      )}
      {formatDateTime(of.at)}
      {named && kind === 'edit' && (
        <>
          {' '}
          · <bdi>{(of as OutboxItem<'Messages.Edit'>).request.content?.text?.text}</bdi>
        </>
      )}
    </p>
  );
}
