// Links that let people in: for a time, for so many, or after a moderator has agreed.

import { useSignal } from '@preact/signals';
import { call } from '../api/socket.ts';
import type { GetGroupResponse, InviteLinkItem } from '../api/types.gen.ts';
import { Icon } from '../ui/icons.tsx';
import { Choice, Switch } from '../ui/rows.tsx';
import { closeSheet, confirm, openSheet, Sheet } from '../ui/sheet.tsx';
import { Wait } from '../ui/skeleton.tsx';
import { post } from '../store/outbox.ts';
import { me, nameOf, person } from '../store/state.ts';
import { ahead, lasting, number, t } from '../i18n/all.ts';
import { Copy, linkTo } from './link.tsx';
import { after, spans } from './moderation.tsx';
import { usePages } from './pagination.ts';
import { say } from './strings.ts';

export function InviteLinks({ group }: { group: GetGroupResponse }) {
  const conversation_id = group.conversation_id!;
  const add = (there: readonly InviteLinkItem[], more: readonly InviteLinkItem[]) => [
    ...there,
    ...more.filter((l) => !there.some((o) => o.link_id === l.link_id)),
  ];
  const { items, end } = usePages<InviteLinkItem>(async (cursor) => {
    const { links = [], cursor: next } = await call('Groups.Links', { conversation_id, cursor });
    return { items: links, cursor: next };
  }, add);
  const made = (link: InviteLinkItem) => {
    items.value = add([link], items.value ?? []);
  };
  const revoke = (link: InviteLinkItem) => () =>
    confirm(say.revokeAsk, say.revokeSays, say.revoke, () => {
      items.value = items.value?.filter((l) => l !== link);
      post('Groups.RevokeLink', { conversation_id, link_id: link.link_id }).catch(() => made(link));
    });
  return (
    <>
      <p class="small soft above">{say.linksSay}</p>
      <ul class="card rows entries">
        {group.rights?.includes('INVITE') && (
          <li>
            <button
              class="wide"
              aria-haspopup="dialog"
              onClick={() => openSheet(() => <NewLink conversation={conversation_id} made={made} />)}
            >
              <i class="face add">
                <Icon name="plus" />
              </i>
              {say.newLink}
            </button>
          </li>
        )}
        {!items.value && <Wait />}
        {items.value?.map((l) => {
          const address = l.token && linkTo(conversation_id, l.token);
          const facts = [
            l.max_uses ? say.usedOf(number(l.uses ?? 0), number(l.max_uses)) : say.used(number(l.uses ?? 0)),
            l.until && say.until(ahead(l.until)),
            l.needs_approval && say.needsApproval,
            l.by !== me.value && nameOf(person(l.by!)),
          ];
          return (
            <li key={l.link_id}>
              <div class="grow">
                <b dir="auto">{l.name || say.unnamed}</b>
                <p class="small soft">{facts.filter(Boolean).join(' · ')}</p>
                {address && <p class="small link">{address}</p>}
                <p class="buttons">
                  {address && <Copy text={address} />}
                  <button class="button little" aria-haspopup="dialog" onClick={revoke(l)}>
                    {say.revoke}
                    <span class="sr"> {l.name}</span>
                  </button>
                </p>
              </div>
            </li>
          );
        })}
      </ul>
      <div ref={end} />
    </>
  );
}

function NewLink({
  conversation: conversation_id,
  made,
}: {
  conversation: number;
  made: (link: InviteLinkItem) => void;
}) {
  const name = useSignal('');
  const seconds = useSignal(spans[2]!);
  const most = useSignal(0);
  const approved = useSignal(false);
  const create = (e: Event) => {
    e.preventDefault();
    closeSheet();
    post('Groups.CreateLink', {
      conversation_id,
      name: name.value.trim(),
      until: after(seconds.value),
      max_uses: approved.value ? 0 : most.value,
      needs_approval: approved.value,
    }).then(
      ({ link }) => made(link!),
      () => {},
    );
  };
  return (
    <Sheet title={say.newLink}>
      <form class="form scroll" onSubmit={create}>
        <label class="field">
          <input
            autofocus
            maxLength={32}
            placeholder={say.linkName}
            aria-label={say.linkName}
            dir="auto"
            value={name.value}
            onInput={(e) => {
              name.value = e.currentTarget.value;
            }}
          />
        </label>
        <ul class="rows">
          <Choice
            name={say.expires}
            now={seconds.value}
            among={[...spans.map((s) => [s, lasting(s)] as const), [0, say.never]]}
            set={(to) => {
              seconds.value = to;
            }}
          />
          <Switch
            name={say.needsApproval}
            on={approved.value}
            set={(on) => {
              approved.value = on;
            }}
          />
          {!approved.value && (
            <Choice
              name={say.people}
              now={most.value}
              among={[1, 10, 100, 1000, 0].map((n) => [n, n ? number(n) : say.anyNumber])}
              set={(to) => {
                most.value = to;
              }}
            />
          )}
        </ul>
        <footer class="ends">
          <button class="button main">{t.create}</button>
        </footer>
      </form>
    </Sheet>
  );
}
