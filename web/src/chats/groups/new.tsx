// The "New chat" flow. The user selects people, then opens a direct chat or creates a group or channel.

import { useSignal, type Signal } from '@preact/signals';
import { call, connected, type KithError } from '../../api/socket.ts';
import { isSpambot, SpambotRow } from '../../components/spambot.tsx';
import { openDirect, openSoon } from '../../store/directs.ts';
import { deviceState } from '../../store/encryption.ts';
import { Icon } from '../../ui/icons.tsx';
import { Switch } from '../../ui/rows.tsx';
import { closeSheet, openSheet, Sheet } from '../../ui/sheet.tsx';
import { PublicChatRow, usePublicSuggestions } from '../public/search.tsx';
import { strings as ofPublic } from '../public/strings.ts';
import { navigate, toChat } from '../../route.ts';
import { enqueue } from '../../store/outbox.ts';
import { nameOf, person } from '../../store/state.ts';
import { t } from '../../i18n/index.ts';
import { commonGroups, invite } from '../../store/acquaintances.ts';
import { showInviteResult } from './invite.tsx';
import { parseGroupLink } from '../../components/join-link.tsx';
import { PeoplePicker } from '../../components/people-picker.tsx';
import { usePhotoField } from './photo-field.tsx';

/** NewChat starts with the people picker, or with the form for a new group if `group` is set. */
export function NewChat({ group = false }) {
  const chosen = useSignal<readonly string[]>([]);
  const named = useSignal(group);
  const back = () => {
    named.value = false;
  };
  return named.value ? (
    <Name chosen={chosen.value} back={back} />
  ) : (
    <People
      chosen={chosen}
      next={() => {
        named.value = true;
      }}
    />
  );
}

function People({ chosen, next }: { chosen: Signal<readonly string[]>; next: () => void }) {
  const query = useSignal('');
  const link = parseGroupLink(query.value);
  const { chats } = usePublicSuggestions(link || chosen.value.length ? '' : query.value);
  const publicRows = chats.map((chat) => <PublicChatRow key={chat.conversation_id} chat={chat} />);
  if (isSpambot(query.value)) publicRows.unshift(<SpambotRow key="spambot" />);
  const only = chosen.value.length === 1 ? chosen.value[0] : undefined;
  const leave = (act: () => void) => () => {
    closeSheet();
    act();
  };
  const follow = leave(() => navigate(link!));
  const write = leave(() => void openDirect(only!, commonGroups(only!)[0]?.conversation_id));
  return (
    <Sheet title={t.newChatTitle}>
      <PeoplePicker
        chosen={chosen}
        sought={query}
        hint={t.nameOrLink}
        otherRows={publicRows}
        done={link ? follow : only ? write : next}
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
      <footer class="form-actions">
        {!chosen.value.length && (
          <button class="button" onClick={leave(() => navigate('#/public'))}>
            {ofPublic.title}
          </button>
        )}
        {!chosen.value.length && (
          <button class="button" onClick={leave(() => void openSoon(call('SavedMessages.Open', {})))}>
            {t.savedMessages}
          </button>
        )}
        {!chosen.value.length && (
          <button class="button" onClick={async () => openSheet((await import('../rooms/new.tsx')).NewRoom)}>
            {t.room}
          </button>
        )}
        <button class={`button${chosen.value.length > 1 ? ' main' : ''}`} onClick={next}>
          {t.groupOrChannel}
        </button>
        {only && (
          <button class="button main" onClick={write}>
            <span class="truncate">{t.writeTo(nameOf(person(only)))}</span>
          </button>
        )}
      </footer>
    </Sheet>
  );
}

function Name({ chosen, back }: { chosen: readonly string[]; back: () => void }) {
  const name = useSignal('');
  const channel = useSignal(false);
  const open = useSignal(false);
  const wantsEncryption = useSignal(false);
  const canEncrypt = !channel.value && deviceState.value !== 'unavailable';
  const encrypted = wantsEncryption.value && !channel.value;
  const joinable = open.value && !encrypted;
  const busy = useSignal(false);
  const refused = useSignal('');
  const photo = usePhotoField();
  const create = async (e: Event) => {
    e.preventDefault();
    if (busy.value || !name.value.trim()) return;
    busy.value = true;
    try {
      const made = { name: name.value.trim() };
      const { conversation_id = 0 } = channel.value
        ? await enqueue('Channels.Create', { ...made, public: open.value })
        : await enqueue('Groups.Create', { ...made, encrypted, join_rule: joinable ? 'OPEN' : 'INVITED' });
      photo.save(conversation_id);
      closeSheet();
      navigate(toChat(conversation_id));
      if (chosen.length) showInviteResult(conversation_id, await invite(conversation_id, chosen), joinable);
    } catch (error) {
      refused.value = (error as KithError).message;
      busy.value = false;
    }
  };
  const title = channel.value ? t.newChannel : t.newGroup;
  if (photo.cropper) return <Sheet title={title}>{photo.cropper}</Sheet>;
  return (
    <Sheet title={title}>
      <form class="form scroll" onSubmit={(e) => void create(e)}>
        <div class="tabs" role="group" aria-label={t.groupOrChannel}>
          {[false, true].map((is) => (
            <button
              key={`${is}`}
              type="button"
              aria-pressed={channel.value === is}
              onClick={() => {
                channel.value = is;
              }}
            >
              {is ? t.channel : t.group}
            </button>
          ))}
        </div>
        <p class="small soft">{channel.value ? t.channelDescription : t.groupDescription}</p>
        {photo.field}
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
              hint={channel.value ? t.openChannelDescription : t.openToAllDescription}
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
