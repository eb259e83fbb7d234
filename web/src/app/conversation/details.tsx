// The side panel with a chat's details: its profile card and main actions, then its settings and members.

import { useEffect } from 'preact/hooks';
import type { VNode } from 'preact';
import { titleOf } from '../../store/titles.ts';
import { Lazy } from '../../ui/lazy.tsx';
import { Rows } from '../../ui/rows.tsx';
import { SidePanel } from '../../ui/side-panel.tsx';
import { ProfileHeader as Somebody } from '../../users/people/person.tsx';
import { usePresence } from '../../store/presence.ts';
import { FollowerSettings } from '../../users/people/followers.tsx';
import { PersonActions } from '../../users/people/actions.tsx';
import { MuteSettings } from '../../chats/groups/mute-settings.tsx';
import { toChat } from '../../route.ts';
import { isSaved, type Dialog } from '../../store/dialog.ts';
import { me, person } from '../../store/state.ts';
import { trackConversation } from '../../store/sync.ts';
import { t } from '../../i18n/index.ts';
import { CommonGroups } from '../../chats/groups/common-groups.tsx';
import { AutoDelete, ChatActions, Files } from '../../chats/groups/detail-rows.tsx';
import { Modes } from '../../chats/groups/modes.tsx';
import { GroupHeader } from '../../chats/groups/header.tsx';
import { detailsNotes, detailsPages, directChatSettings } from '../../slots/details.ts';

export function Details({ dialog: d }: { dialog: Dialog }) {
  const conversation = d.conversation_id!;
  useEffect(() => trackConversation(conversation), [conversation, d.info?.large]); // Large conversations send events only to subscribed clients.
  return (
    <SidePanel title={t.details} label={t.about(titleOf(d))} up={toChat(conversation)}>
      <div class="scroll">
        <div class="page about">{detailsPages.first(d) ?? <Standard dialog={d} />}</div>
      </div>
    </SidePanel>
  );
}

function Standard({ dialog: d }: { dialog: Dialog }): VNode {
  if (d.peer) return <Person dialog={d} peer={d.peer} />;
  if (isSaved(d)) return <Saved dialog={d} />;
  if (d.info?.page_of) return <Page dialog={d} of={d.info.page_of} />;
  return <Lazy load={() => import('../../chats/groups/group-details.tsx')} name="GroupDetails" props={{ dialog: d }} />;
}

function Person({ dialog: d, peer }: { dialog: Dialog; peer: string }) {
  usePresence([peer], d.conversation_id);
  return (
    <>
      <aside class="preview-pane">
        <div class="card">
          <Somebody person={person(peer)} />
          <ChatActions dialog={d} />
        </div>
      </aside>
      <div class="sheet">
        <Rows>
          {detailsNotes.render(d)}
          <Files dialog={d} />
          {directChatSettings.first(d) ?? (
            <>
              <MuteSettings dialog={d} />
              <AutoDelete dialog={d} />
              <Modes dialog={d} />
              {!person(peer).gone && <PersonActions id={peer} />}
            </>
          )}
        </Rows>
        <CommonGroups user={peer} />
      </div>
    </>
  );
}

function Saved({ dialog: d }: { dialog: Dialog }) {
  return (
    <>
      <aside class="preview-pane">
        <div class="card">
          <GroupHeader dialog={d} />
          <ChatActions dialog={d} />
        </div>
      </aside>
      <div class="sheet">
        <Rows>
          <Files dialog={d} />
        </Rows>
      </div>
    </>
  );
}

function Page({ dialog: d, of }: { dialog: Dialog; of: string }) {
  usePresence([of], undefined);
  return (
    <>
      <aside class="preview-pane">
        <div class="card">
          <Somebody person={person(of)} />
        </div>
      </aside>
      <div class="sheet">
        <Rows>
          <Files dialog={d} />
          <MuteSettings dialog={d} />
          <AutoDelete dialog={d} />
          <Modes dialog={d} />
          {of === me.value ? <FollowerSettings /> : <PersonActions id={of} />}
        </Rows>
      </div>
    </>
  );
}
