// The profile settings page. Each field is saved on blur.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { connected, type KithError } from '../../api/socket.ts';
import { PersonAvatar } from '../../ui/avatar.tsx';
import { RowLabel, Rows } from '../../ui/rows.tsx';
import { openSheet } from '../../ui/sheet.tsx';
import { OwnPage } from '../people/followers.tsx';
import { asksGender } from '../people/rules.ts';
import { outbox, enqueue, lastError } from '../../store/outbox.ts';
import { updatePeople, me, person } from '../../store/state.ts';
import { fetchProfiles } from '../../store/sync.ts';
import { t } from '../../i18n/index.ts';
import { normalizeGender, genderOf, genderSuggestions } from '../../i18n/gender.ts';
import { AvatarPicker } from './avatar-picker.tsx';
import { updateProfile } from './update.ts';
import { ShareLinkRow } from '../start/share-link.tsx';
import { Username } from './username.tsx';
import { hasOwnPage } from '../../store/follows.ts';
import { useDraft } from '../../components/form-drafts.ts';
import { toSettings } from '../../route.ts';
import { ownCredentials } from '../../store/credentials.ts';
import { offers } from '../../store/features.ts';
import { Icon } from '../../ui/icons.tsx';
import './profiles.css';
import { ProfileHeader } from '../people/person.tsx';
import { strings } from '../people/strings.ts';
import { usersMay } from '../../store/message-limits.ts';

async function setStatus(status: string) {
  const { presence } = person(me.value);
  updatePeople([{ user_id: me.value, presence: { ...presence, status } }]);
  await enqueue('Presence.SetStatus', { status }).catch((e: KithError) => {
    updatePeople([{ user_id: me.value, presence }]);
    throw e;
  });
}

export const Profile = () => (
  <>
    {usersMay('change_profiles') ? <ProfileForm /> : <ManagedProfile />}
    {usersMay('create_chats') && (
      <Rows>
        <ShareLinkRow />
      </Rows>
    )}
    {hasOwnPage() && <OwnPage />}
  </>
);

/** ManagedProfile shows a profile that only the app's backend can change. */
const ManagedProfile = () => (
  <div class="card below">
    <ProfileHeader person={person(me.value)}>
      <p class="small soft">{strings.managedProfile}</p>
    </ProfileHeader>
  </div>
);

function ProfileForm() {
  const p = person(me.value);
  const { credentials = [] } = ownCredentials.value; // Without any, the user's token may have a number.
  const lacksNumber = credentials.length > 0 && !credentials.some(({ method }) => method === 'PHONE');
  useEffect(() => {
    if (connected.value) void fetchProfiles([me.value]);
  }, [connected.value]);
  return (
    <>
      <div class="profile-photo">
        <PersonAvatar id={me.value} size={88} />
        <button class="button" onClick={() => openSheet(AvatarPicker)}>
          {t.changeAvatar}
        </button>
        <span class="small soft" role="status">
          {outbox.value.some((s) => s.method === 'Profiles.Change' && s.parts) && t.uploadingPhoto}
        </span>
      </div>
      <Rows>
        <Field
          description={t.firstName}
          value={p.first_name}
          save={(first_name) => updateProfile({ first_name })}
          complete="given-name"
        />
        <Field
          description={t.lastName}
          value={p.last_name}
          save={(last_name) => updateProfile({ last_name })}
          complete="family-name"
        />
        <Field description={t.bio} value={p.bio} save={(bio) => updateProfile({ bio })} hint={t.bioDescription} />
        {asksGender() && (
          <Field
            description={t.gender}
            value={genderOf(p.gender ?? '')}
            save={(written) => updateProfile({ gender: normalizeGender(written) })}
            hint={t.genderDescription}
            among={genderSuggestions()}
          />
        )}
        {lacksNumber && !p.phone_number ? (
          offers('phone_numbers') && <AddNumberRow />
        ) : (
          <Field
            description={t.shownNumber}
            value={p.phone_number}
            save={(written) => updateProfile({ phone_number: written.trim() })}
            hint={t.shownNumberDescription}
            complete="tel"
          />
        )}
        <Field description={t.status} value={p.presence?.status} save={setStatus} hint={t.statusDescription} />
      </Rows>
      <h2>{t.username}</h2>
      <Username />
    </>
  );
}

/** AddNumberRow leads to Security, because a profile can show only the number that the user signs in with. */
const AddNumberRow = () => (
  <li>
    <a href={toSettings('security')}>
      <RowLabel name={t.shownNumber} hint={t.addNumberFirst} />
      <Icon name="next" small />
    </a>
  </li>
);

interface FieldProps {
  description: string;
  value?: string;
  hint?: string;
  complete?: string;
  among?: readonly string[];
  save: (text: string) => Promise<void>;
}

/** Field is a text input that saves on blur. If saving fails, it keeps the text and shows the error. */
function Field({ description, value = '', hint, complete = 'off', among, save }: FieldProps) {
  const text = useDraft<string | undefined>('profile', description, undefined);
  const refused = useSignal('');
  const keep = async () => {
    const next = text.value?.trim();
    if (next === undefined) return;
    refused.value = '';
    if (next !== value) {
      try {
        await save(next);
      } catch (e) {
        refused.value = (e as KithError).message;
        lastError.value = ''; // Show the error inline instead of in a toast.
        return;
      }
    }
    if (text.value?.trim() === next) text.value = undefined;
  };
  return (
    <li class="input-row">
      <label>
        <b>{description}</b>
        <input
          dir="auto"
          autocomplete={complete as 'off'}
          placeholder={hint}
          list={among && description}
          value={text.value ?? value}
          aria-invalid={Boolean(refused.value)}
          onInput={(e) => {
            text.value = e.currentTarget.value;
          }}
          onBlur={keep}
          onKeyDown={(e) => {
            if (e.key === 'Enter') e.currentTarget.blur();
          }}
        />
      </label>
      {among && (
        <datalist id={description}>
          {among.map((word) => (
            <option key={word} value={word} />
          ))}
        </datalist>
      )}
      {refused.value && (
        <p class="small error-text" role="alert">
          {refused.value}
        </p>
      )}
    </li>
  );
}
