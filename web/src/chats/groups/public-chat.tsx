// A public group or channel as a non-member sees it: the message list, read-only, above a Join button.

import type { ComponentChildren } from 'preact';
import { useEffect, useMemo } from 'preact/hooks';
import { call } from '../../api/socket.ts';
import type { GetGroupResponse } from '@kith/sdk/types';
import { GroupHeader } from './header.tsx';
import { memberCountLabel } from './presence.ts';
import { History } from '../../messaging/messages/history.tsx';
import { fetchPins, PinnedBar, pins } from '../../messaging/messages/pins.tsx';
import { route } from '../../route.ts';
import type { Dialog } from '../../store/dialog.ts';
import { empty, mergeLatest, messagesOf } from '@kith/sdk/log';
import { log, visiting } from '../../store/state.ts';
import { pageSize } from '../../store/sync.ts';
import { ChatAvatar } from '../../ui/avatar.tsx';
import { ReportRow } from '../../components/report-row.tsx';
import { Icon } from '../../ui/icons.tsx';
import { openSheet, Sheet } from '../../ui/sheet.tsx';
import { t } from '../../i18n/index.ts';
import { PublicLink } from '../public/settings.tsx';
import { strings } from '../public/strings.ts';

/** Polling interval in ms. The server sends no events to non-members. */
const pollInterval = 5000;

interface Props {
  group: GetGroupResponse;
  recheck: () => void; // Refetches the group, and unmounts this screen if access has ended.
  children: ComponentChildren; // The controls for joining.
}

export function PublicChat({ group, recheck, children }: Props) {
  const conversation = group.conversation_id!;
  const d = useMemo<Dialog>(
    () => ({ conversation_id: conversation, visitor: true, info: group }),
    [JSON.stringify(group)],
  );
  useEffect(() => {
    visiting.value = d;
    return () => {
      visiting.value = undefined;
    };
  }, [d]);
  useEffect(() => poll(conversation, recheck), [conversation]);
  const loaded = log(conversation).value;
  const about = () => (
    <Sheet title={`@${group.username}`}>
      <div class="scroll">
        <GroupHeader dialog={d} description={group.announcement} />
        <ul class="rows">
          <PublicLink group={group} />
          <ReportRow conversation_id={conversation} />
        </ul>
      </div>
    </Sheet>
  );
  return (
    <section class="main-pane" aria-label={group.name}>
      <header class="bar">
        <a class="icon up" href="#/" aria-label={t.backToChats}>
          <Icon name="back" />
        </a>
        <div class="title grow">
          <ChatAvatar dialog={d} size={38} />
          <span class="grow">
            <h1 class="headline truncate" dir="auto">
              {group.name}
            </h1>
            <p class="small soft truncate">
              @{group.username} · {memberCountLabel(d)}
            </p>
          </span>
        </div>
        <button class="icon" aria-label={t.about(group.name!)} onClick={() => openSheet(about)}>
          <Icon name="more" />
        </button>
      </header>
      <PinnedBar conversation={conversation} />
      {!loaded.before && !messagesOf(loaded).length && <p class="chat-notice small soft">{strings.noMessages}</p>}
      <History dialog={d} seq={route.value.at === 'chat' ? route.value.seq : undefined} />
      <footer class="closed">{children}</footer>
    </section>
  );
}

/**
 * poll refetches the latest messages while the page is visible. It returns a function that stops polling
 * and discards the messages, because a member sees more than a visitor does.
 */
function poll(conversation_id: number, recheck: () => void) {
  const cached = log(conversation_id);
  let [last, stopped] = ['', false];
  const refresh = async () => {
    recheck();
    const page = await call('Messages.History', { conversation_id, limit: pageSize });
    if (stopped || JSON.stringify(page) === last) return;
    last = JSON.stringify(page);
    const newest = page.events?.at(-1)?.seq ?? 0; // Any later message has expired.
    cached.value = mergeLatest({ ...cached.value, rows: cached.value.rows.filter((r) => r.seq <= newest) }, page);
    await fetchPins(conversation_id);
  };
  let timer = setTimeout(async function next() {
    if (!document.hidden) await refresh().catch(() => {}); // The next poll retries.
    if (!stopped) timer = setTimeout(next, pollInterval);
  }, pollInterval);
  return () => {
    stopped = true;
    clearTimeout(timer);
    cached.value = empty;
    pins(conversation_id).value = [];
  };
}
