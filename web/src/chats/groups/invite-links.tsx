// Manages invite links, which can have an expiry, a usage limit or moderator approval.

import { call } from '../../api/socket.ts';
import type { GetGroupResponse, InviteLinkItem } from '@kith/sdk/types';
import { Icon } from '../../ui/icons.tsx';
import { Select, Switch } from '../../ui/rows.tsx';
import { closeSheet, confirm, openSheet, Sheet } from '../../ui/sheet.tsx';
import { Skeleton } from '../../ui/skeleton.tsx';
import { offers } from '../../store/features.ts';
import { enqueue } from '../../store/outbox.ts';
import { me, nameOf, person } from '../../store/state.ts';
import { formatFutureTime, formatDuration, formatNumber, t } from '../../i18n/index.ts';
import { linkTo } from '../../components/join-link.tsx';
import { Copy } from '../../ui/copy.tsx';
import { expiryAfter, durations } from './moderation.tsx';
import { strings } from './strings.ts';
import { submitDraft, useDraft } from '../../components/form-drafts.ts';
import { usePagedQuery } from '../../store/queries.ts';

export function InviteLinks({ group }: { group: GetGroupResponse }) {
  const conversation_id = group.conversation_id!;
  const add = (existing: readonly InviteLinkItem[], more: readonly InviteLinkItem[]) => [
    ...existing,
    ...more.filter((l) => !existing.some((o) => o.link_id === l.link_id)),
  ];
  const { items, end, again } = usePagedQuery(
    async (cursor) => {
      const { links = [], cursor: next } = await call('Groups.Links', { conversation_id, cursor });
      return { items: links, cursor: next };
    },
    (page) => page.items,
    undefined,
    (link) => link.link_id,
    { showsRefusal: true },
  );
  const made = (link: InviteLinkItem) => {
    if (items.value) items.value = add([link], items.value);
    else void again();
  };
  const revoke = (link: InviteLinkItem) => () =>
    confirm(strings.revokeAsk, strings.revokeDescription, strings.revoke, () => {
      items.value = items.value?.filter((l) => l !== link);
      enqueue('Groups.RevokeLink', { conversation_id, link_id: link.link_id }).then(again, () => made(link));
    });
  return (
    <>
      <p class="small soft above">{strings.linksSay}</p>
      <ul class="card rows entries">
        {group.rights?.includes('INVITE') && (
          <li>
            <button
              class="wide"
              aria-haspopup="dialog"
              onClick={() => openSheet(() => <NewLink conversation={conversation_id} made={made} />)}
            >
              <i class="avatar add">
                <Icon name="plus" />
              </i>
              {strings.newLink}
            </button>
          </li>
        )}
        {!items.value && <Skeleton />}
        {items.value?.map((l) => {
          const address = l.token && linkTo(conversation_id, l.token);
          const facts = [
            l.max_uses
              ? strings.usedOf(formatNumber(l.uses ?? 0), formatNumber(l.max_uses))
              : strings.used(formatNumber(l.uses ?? 0)),
            l.until && strings.until(formatFutureTime(l.until)),
            l.needs_approval && strings.needsApproval,
            offers('restricted_sign_up') && (l.admits ? strings.linkAdmits : strings.linkNeedsAccount),
            l.by !== me.value && nameOf(person(l.by!)),
          ];
          return (
            <li key={l.link_id}>
              <div class="grow">
                <b dir="auto">{l.name || strings.unnamed}</b>
                <p class="small soft">{facts.filter(Boolean).join(' · ')}</p>
                {address && <p class="small link">{address}</p>}
                <p class="buttons">
                  {address && <Copy text={address} />}
                  <button class="button little" aria-haspopup="dialog" onClick={revoke(l)}>
                    {strings.revoke}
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
  const form = `invite link ${conversation_id}`;
  const name = useDraft(form, 'name', '');
  const seconds = useDraft(form, 'seconds', durations[2]!);
  const max = useDraft(form, 'max', 0);
  const approved = useDraft(form, 'approved', false);
  const create = (e: Event) => {
    e.preventDefault();
    closeSheet();
    submitDraft(
      form,
      enqueue('Groups.CreateLink', {
        conversation_id,
        name: name.value.trim(),
        until: expiryAfter(seconds.value),
        max_uses: approved.value ? 0 : max.value,
        needs_approval: approved.value,
      }),
    ).then(
      ({ link }) => made(link!),
      () => {},
    );
  };
  return (
    <Sheet title={strings.newLink}>
      <form class="form scroll" onSubmit={create}>
        <label class="field">
          <input
            autofocus
            maxLength={32}
            placeholder={strings.linkName}
            aria-label={strings.linkName}
            dir="auto"
            value={name.value}
            onInput={(e) => {
              name.value = e.currentTarget.value;
            }}
          />
        </label>
        <ul class="rows">
          <Select
            name={strings.expires}
            now={seconds.value}
            among={[...durations.map((s) => [s, formatDuration(s)] as const), [0, strings.never]]}
            set={(to) => {
              seconds.value = to;
            }}
          />
          <Switch
            name={strings.needsApproval}
            on={approved.value}
            set={(on) => {
              approved.value = on;
            }}
          />
          {!approved.value && (
            <Select
              name={strings.people}
              now={max.value}
              among={[1, 10, 100, 1000, 0].map((n) => [n, n ? formatNumber(n) : strings.anyNumber])}
              set={(to) => {
                max.value = to;
              }}
            />
          )}
        </ul>
        <footer class="form-actions">
          <button class="button main">{t.create}</button>
        </footer>
      </form>
    </Sheet>
  );
}
