// The "New chat" sheet, which opens a direct chat, and the Create menu with the steps for a group or channel.

import { useSignal } from '@preact/signals';
import { call, connected, type KithError } from '../../api/socket.ts';
import { isSpambot, SpambotRow } from '../../components/spambot.tsx';
import { mayMessage, openDirect, openSoon } from '../../store/directs.ts';
import { deviceState } from '../../store/encryption.ts';
import { Icon } from '../../ui/icons.tsx';
import { Switch } from '../../ui/rows.tsx';
import { closeSheet, openSheet, Sheet } from '../../ui/sheet.tsx';
import { PublicChatRow, usePublicSuggestions } from '../public/search.tsx';
import { strings as ofPublic } from '../public/strings.ts';
import { navigate, toChat } from '../../route.ts';
import { enqueue } from '../../store/outbox.ts';
import { t } from '../../i18n/index.ts';
import { acquaintances, commonGroups, invite } from '../../store/acquaintances.ts';
import { showInviteResult } from './invite.tsx';
import { parseGroupLink } from '../../components/join-link.tsx';
import { mayBeMessage, PeoplePicker } from '../../components/people-picker.tsx';
import { usePhotoField } from './photo-field.tsx';
import { ActionRow } from '../../components/action-row.tsx';
import { rovingTabIndex } from '../../ui/keyboard.ts';
import { strings } from './strings.ts';
import { offers } from '../../store/features.ts';
import { submitDraft, useDraft } from '../../components/form-drafts.ts';
import { createItems } from '../../slots/chat-list.ts';
import { newChatExtras } from '../../slots/native.ts';
import { usersMay } from '../../store/message-limits.ts';

/** afterClosing returns a handler that closes the sheet and then acts. */
const afterClosing = (act: () => unknown) => () => {
  closeSheet();
  act();
};

export function NewChat() {
  const query = useSignal('');
  const link = parseGroupLink(query.value);
  const { chats } = usePublicSuggestions(link || mayBeMessage(query.value) ? '' : query.value);
  const publicRows = chats.map((chat) => <PublicChatRow key={chat.conversation_id} chat={chat} />);
  if (isSpambot(query.value)) publicRows.unshift(<SpambotRow key="spambot" />);
  const follow = afterClosing(() => navigate(link!));
  const write = (id: string) => {
    closeSheet();
    void openDirect(id, commonGroups(id)[0]?.conversation_id);
  };
  const actions = (
    <>
      {usersMay('create_chats') && <CreateRows />}
      {newChatExtras.render()}
      <ActionRow
        roving
        icon="bookmark"
        name={t.savedMessages}
        act={afterClosing(() => openSoon(call('SavedMessages.Open', {})))}
      />
      {offers('public_chats') && (
        <ActionRow roving icon="globe" name={ofPublic.title} act={afterClosing(() => navigate('#/public'))} />
      )}
    </>
  );
  return (
    <Sheet title={t.newChatTitle}>
      <PeoplePicker
        open={write}
        among={usersMay('create_chats') ? undefined : acquaintances.value.filter(mayMessage)}
        sought={query}
        hint={t.nameOrLink}
        firstRows={!query.value.trim() && actions}
        otherRows={publicRows}
        done={follow}
      >
        {link && (
          <p class="pad">
            <button class="button main" onClick={follow}>
              <Icon name="forward" small />
              {t.followLink}
            </button>
          </p>
        )}
      </PeoplePicker>
    </Sheet>
  );
}

/** CreateMenu is like NewChat without the people. */
export const CreateMenu = () => (
  <Sheet title={t.createMenu}>
    <ul class="rows people scroll" {...rovingTabIndex}>
      <CreateRows />
    </ul>
  </Sheet>
);

export const openNewGroup = () => openSheet(() => <NewGroup channel={false} />);
const openNewChannel = () => openSheet(() => <NewGroup channel />);

/** CreateRows lists everything that the user can create, with a line about each. */
const CreateRows = () => (
  <>
    <ActionRow roving icon="people" name={t.newGroup} hint={t.groupDescription} act={openNewGroup} />
    <ActionRow roving icon="megaphone" name={t.newChannel} hint={t.channelDescription} act={openNewChannel} />
    {createItems.all().map((item) => (
      <ActionRow key={item.name} roving {...item} />
    ))}
  </>
);

const formOf = (channel: boolean) => (channel ? 'channel new' : 'group new');

/** NewGroup asks for the first members of a group or channel, who are optional, and then for its name. */
function NewGroup({ channel }: { channel: boolean }) {
  const chosen = useDraft<readonly string[]>(formOf(channel), 'members', []);
  const query = useSignal('');
  const invites = usersMay('change_members');
  const naming = useSignal(false);
  const next = () => {
    naming.value = true;
  };
  const back = () => {
    naming.value = false;
  };
  if (!invites) return <Name channel={channel} chosen={[]} back={() => openSheet(NewChat)} />;
  if (naming.value) return <Name channel={channel} chosen={chosen.value} back={back} />;
  return (
    <Sheet title={channel ? strings.addSubscribers : strings.addMembers}>
      <PeoplePicker chosen={chosen} sought={query} hint={t.nameOrUsername} done={next} />
      <footer class="form-actions">
        <button class="button" onClick={() => openSheet(NewChat)}>
          {t.back}
        </button>
        <button class="button main" onClick={next}>
          {t.continue}
        </button>
      </footer>
    </Sheet>
  );
}

function Name({ channel, chosen, back }: { channel: boolean; chosen: readonly string[]; back: () => void }) {
  const form = formOf(channel);
  const name = useDraft(form, 'name', '');
  const open = useDraft(form, 'open', false);
  const wantsEncryption = useDraft(form, 'encrypted', false);
  const canEncrypt = !channel && deviceState.value !== 'unavailable';
  const encrypted = wantsEncryption.value;
  const joinable = open.value && !encrypted;
  const busy = useSignal(false);
  const refused = useSignal('');
  const photo = usePhotoField(form);
  const create = async (e: Event) => {
    e.preventDefault();
    if (busy.value || !name.value.trim()) return;
    busy.value = true;
    try {
      const made = { name: name.value.trim() };
      const { conversation_id = 0 } = await submitDraft(
        form,
        channel
          ? enqueue('Channels.Create', { ...made, public: open.value })
          : enqueue('Groups.Create', { ...made, encrypted, join_rule: joinable ? 'OPEN' : 'INVITED' }),
      );
      photo.save(conversation_id);
      closeSheet();
      navigate(toChat(conversation_id));
      if (chosen.length) showInviteResult(conversation_id, await invite(conversation_id, chosen), joinable);
    } catch (error) {
      refused.value = (error as KithError).message;
      busy.value = false;
    }
  };
  const title = channel ? t.newChannel : t.newGroup;
  if (photo.cropper) return <Sheet title={title}>{photo.cropper}</Sheet>;
  return (
    <Sheet title={title}>
      <form class="form scroll" onSubmit={(e) => void create(e)}>
        <p class="small soft">{channel ? t.channelDescription : t.groupDescription}</p>
        {usersMay('change_profiles') && photo.field}
        <label class="field">
          <input
            autofocus
            placeholder={t.name}
            aria-label={t.name}
            dir="auto"
            value={name.value}
            onInput={(e) => {
              name.value = e.currentTarget.value;
            }}
          />
        </label>
        <ul class="rows">
          {(canEncrypt || encrypted) && (
            <Switch
              name={t.encryptGroup}
              hint={t.encryptGroupDescription}
              on={encrypted}
              set={(on) => {
                wantsEncryption.value = on;
              }}
            />
          )}
          {!encrypted && (
            <Switch
              name={t.openToAll}
              hint={channel ? t.openChannelDescription : t.openToAllDescription}
              on={open.value}
              set={(on) => {
                open.value = on;
              }}
            />
          )}
        </ul>
        <p class="small error-text" role="alert">
          {refused.value}
        </p>
        <footer class="form-actions">
          <button type="button" class="button" onClick={back}>
            {t.back}
          </button>
          <button class="button main" disabled={busy.value || !connected.value || !name.value.trim()}>
            {t.create}
          </button>
        </footer>
      </form>
    </Sheet>
  );
}
