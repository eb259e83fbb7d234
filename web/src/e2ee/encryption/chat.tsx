// The parts of the chat screen and the chat list that appear only with encrypted chats.

import type { ComponentChildren } from 'preact';
import { openDirect } from '../../store/directs.ts';
import { formatDuration, formatList, t } from '../../i18n/index.ts';
import { strings as peopleStrings } from '../../users/people/strings.ts';
import { toSettings } from '../../route.ts';
import type { Dialog } from '../../store/dialog.ts';
import { nameOf, person } from '../../store/state.ts';
import { Icon, type IconName } from '../../ui/icons.tsx';
import { confirm } from '../../ui/sheet.tsx';
import type { MessageStatus } from '@kith/sdk/encryption/engine/api';
import { acceptIdentity, openSafetyNumber } from './safety.tsx';
import { endSecretChat, showError } from './secret.tsx';
import { chatStates, deviceState, engine, isRefused, isSecret, state, trust } from '../../store/encryption.ts';
import { isReadOnlySecret } from '../../store/message-limits.ts';
import { strings } from './strings.ts';
import { isKeyUnsaved } from './vault.ts';

/** EncryptedIntro explains a chat that has no messages. */
export function EncryptedIntro({ conversation }: { conversation: number }) {
  const secret = isSecret(conversation);
  if (isRefused(conversation)) return null;
  return (
    <li class="encrypted-intro">
      <Icon name="lock" />
      <h2>{secret ? t.secretChat : strings.encryption}</h2>
      <ul class="small">
        {(secret ? strings.secretFacts : strings.encryptedFacts).map((fact) => (
          <li key={fact}>
            <Icon name="check" small />
            {fact}
          </li>
        ))}
      </ul>
    </li>
  );
}

export const Undecrypted = ({ status }: { status: MessageStatus }) => (
  <span class="undecrypted small">
    <Icon name={status === 'waiting' ? 'clock' : status === 'invalid' ? 'warn' : 'lock'} small />
    {strings.undecrypted[status]}
  </span>
);

export function SecretTimerNotice({ seconds }: { seconds: number }) {
  return (
    <p class="chat-notice small soft" aria-live="polite">
      <Icon name="hourglass" small />
      {strings.timerIs(formatDuration(seconds))}
    </p>
  );
}

export const Notice = ({ icon, text, children }: { icon: IconName; text: string; children?: ComponentChildren }) => (
  <div class="side-note small">
    <p role="status">
      <Icon name={icon} small />
      {text}
    </p>
    {children && <span>{children}</span>}
  </div>
);

const LinkButton = () => (
  <a class="button main" href={toSettings('encryption')}>
    {strings.linkDevice}
  </a>
);

/** SendingNotice says why an encrypted chat cannot send, and offers what the user can do about it. */
export function SendingNotice({ dialog: d }: { dialog: Dialog }) {
  const conversation = d.conversation_id!;
  const block = chatStates.value.get(conversation)?.block;
  const users = block && 'users' in block ? block.users : d.peer ? [d.peer] : [];
  const names = formatList(users.map((id) => nameOf(person(id))));
  const changed = users.find((id) => trust.value.get(id) === 'changed');
  if (block?.reason === 'not_encrypted') return <NotEncrypted conversation={conversation} canAllow={block.canAllow} />;
  if (deviceState.value === 'unavailable') return <Notice icon="warn" text={strings.unsupported} />;
  if (deviceState.value === 'locked')
    return (
      <Notice icon="lock" text={strings.locked}>
        <LinkButton />
      </Notice>
    );
  if (block?.reason === 'closed')
    return (
      <Notice icon="lock" text={strings.ended}>
        <button class="button bad" onClick={() => endSecretChat(conversation)}>
          {t.deleteChat}
        </button>
      </Notice>
    );
  if (isReadOnlySecret(conversation)) return <Notice icon="lock" text={strings.secretChatsOff} />;
  if (isSecret(conversation) && person(d.peer!).blocked)
    return (
      <Notice icon="block" text={peopleStrings.youBlocked(nameOf(person(d.peer!)))}>
        <button class="button" onClick={async () => (await import('../../users/people/actions.tsx')).unblock(d.peer!)}>
          {t.unblock}
        </button>
      </Notice>
    );
  if (changed || block?.reason === 'identity_changed') return <IdentityChanged user={changed ?? users[0]!} />;
  if (block?.reason === 'needs_request')
    return (
      <Notice icon="warn" text={strings.waits.needs_request(names)}>
        <button class="button main" onClick={() => void openDirect(d.peer!)}>
          {strings.openOrdinaryChat}
        </button>
      </Notice>
    );
  if (d.peer && person(d.peer).gone) return null; // A deleted account will never get a device.
  return block ? <Notice icon="clock" text={strings.waits[block.reason](names)} /> : null;
}

function NotEncrypted({ conversation, canAllow }: { conversation: number; canAllow: boolean }) {
  const allow = () => void engine.allowUnencrypted(conversation).catch(showError);
  const ask = () =>
    confirm(strings.allowUnencryptedAsk, strings.allowUnencryptedDescription, strings.allowUnencrypted, allow);
  return (
    <Notice icon="warn" text={strings.notEncrypted}>
      {canAllow && (
        <button class="button" aria-haspopup="dialog" onClick={ask}>
          {strings.allowUnencrypted}
        </button>
      )}
    </Notice>
  );
}

/** lettersOf reduces a user's name to what a reader would use to tell it from another. */
const lettersOf = (user: string) =>
  nameOf(person(user))
    .normalize('NFKD')
    .replace(/[^\p{L}\p{N}]|\p{Default_Ignorable_Code_Point}/gu, '')
    .toLowerCase();

/**
 * NewMembers lists the users who have gained access to a group, until the user dismisses it. It is outside the
 * history, which the server can flood or clear. The server also chooses names, so an ambiguous one comes with its ID.
 */
export function NewMembers({ conversation }: { conversation: number }) {
  const { members = [], newMembers = [] } = chatStates.value.get(conversation) ?? {};
  const everyone = [...new Set([...members, ...newMembers])].map(lettersOf);
  const isAmbiguous = (user: string) =>
    !lettersOf(user) || person(user).gone || everyone.filter((name) => name === lettersOf(user)).length > 1;
  const list = (users: readonly string[], title: string) =>
    users.length > 0 && (
      <>
        <p>
          <Icon name="warn" small />
          {title}
        </p>
        <ul tabIndex={0}>
          {users.toReversed().map((user) => (
            <li key={user} class="truncate">
              {isAmbiguous(user) && <bdi class="soft">{user} · </bdi>}
              <b dir="auto">{lettersOf(user) ? nameOf(person(user)) : strings.unnamed}</b>
            </li>
          ))}
        </ul>
      </>
    );
  const current = newMembers.filter((user) => members.includes(user));
  const former = newMembers.filter((user) => !current.includes(user));
  return (
    <div class="side-note new-members small" role="status">
      <div class="grow">
        {list(current, strings.newMembers(current.length))}
        {list(former, strings.formerMembers)}
      </div>
      <button class="button" onClick={() => void engine.acknowledgeMembers(conversation, newMembers).catch(showError)}>
        {strings.acknowledge}
      </button>
    </div>
  );
}

const IdentityChanged = ({ user }: { user: string }) => (
  <Notice icon="warn" text={`${strings.changed(nameOf(person(user)))} ${strings.changedDescription}`}>
    <button class="button" onClick={() => acceptIdentity(user)}>
      {strings.accept}
    </button>
    <button class="button main" aria-haspopup="dialog" onClick={() => openSafetyNumber(user)}>
      {strings.verify}
    </button>
  </Notice>
);

/** EncryptionPrompt asks the user to link this device, to free storage, or to save the recovery key. */
export function EncryptionPrompt() {
  const locked = deviceState.value === 'locked';
  if (state.isStorageFull.value)
    return (
      <a class="encryption-prompt small" href={toSettings('storage')}>
        <Icon name="warn" />
        <span class="grow">{strings.storage.fullPrompt}</span>
        <Icon name="next" small />
      </a>
    );
  if (!locked && !isKeyUnsaved()) return null;
  return (
    <a class="encryption-prompt small" href={toSettings('encryption')}>
      <Icon name={locked ? 'lock' : 'key'} />
      <span class="grow">{locked ? strings.locked : strings.saveKeyPrompt}</span>
      <Icon name="next" small />
    </a>
  );
}
