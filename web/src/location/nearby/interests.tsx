// The editor for the user's interests, and the switch for matching nearby users by interest.

import { useSignal } from '@preact/signals';
import { call, type KithError } from '../../api/socket.ts';
import type { GetInterestsResponse } from '@kith/sdk/types';
import { Icon } from '../../ui/icons.tsx';
import { Switch } from '../../ui/rows.tsx';
import { closeSheet, openSheet, Sheet } from '../../ui/sheet.tsx';
import { userResource } from '../../store/resource.ts';
import { t } from '../../i18n/index.ts';
import { parseTags } from './tags.ts';
import { strings } from './strings.ts';
import { submitDraft, useDraft } from '../../components/form-drafts.ts';
import { usersMay } from '../../store/message-limits.ts';

/** `version` is the consent version that this screen's text describes. */
const consent = { purpose: 'interests', version: 1 };
const [maxTags, maxTagChars] = [20, 30]; // These match the server's limits.

const interests = userResource<(GetInterestsResponse & { agreed: boolean; off?: boolean }) | undefined>({
  key: 'interests',
  initial: undefined,
  events: ['InterestsChanged', 'ConsentGiven', 'ConsentWithdrawn'],
  async fetcher(from) {
    const [own, { consents }] = await Promise.all([from('Interests.Get', {}), from('Consents.List', {})]);
    const listed = consents?.find((c) => c.purpose === consent.purpose);
    return { ...own, agreed: Boolean(listed?.given), off: !listed };
  },
  apply: (existing, action) =>
    existing && action.method === 'Interests.Pause' ? { ...existing, paused: action.request.paused } : existing,
});

/** isMatching reports whether the user has interests and matching is on. */
export const isMatching = () => Boolean(interests.value?.tags?.length && !interests.value.paused);

/** offersInterests reports whether the tenant has interests. The same policy key controls genders. */
export const offersInterests = () => !interests.value?.off;

export function Interests() {
  if (!offersInterests() || (!usersMay('change_profiles') && !interests.value?.tags)) return null;
  const { tags, paused } = interests.value ?? {};
  return (
    <p class="nearby-list">
      <button
        class="nearby-row"
        aria-haspopup="dialog"
        disabled={!interests.value}
        onClick={() => openSheet(InterestsEditor)}
      >
        <span class="sign">
          <Icon name="star" />
        </span>
        <span class="grow">
          <span class="headline">
            <b class="truncate">{strings.yourInterests}</b>
          </span>
          <span class="small soft truncate" dir="auto">
            {paused ? strings.matchingOff : (tags?.join(', ') ?? strings.noInterests)}
          </span>
        </span>
      </button>
    </p>
  );
}

function InterestsEditor() {
  const { tags = [], paused, agreed } = interests.value!;
  const [removed, typed, wrong, busy] = [
    useDraft<readonly string[]>('interests', 'removed', []),
    useDraft('interests', 'typed', ''),
    useSignal(''),
    useSignal(false),
  ];
  // Tracking only removals preserves tags added on another device.
  const kept = tags.filter((one) => !removed.value.includes(one));
  const all = [...new Set([...kept, ...parseTags(typed.value)])];
  const fit = all.length <= maxTags && all.every((one) => [...one].length <= maxTagChars);
  const agrees = !agreed && all.length > 0;
  const save = async (e: Event) => {
    e.preventDefault();
    if (busy.value) return;
    [busy.value, wrong.value] = [true, ''];
    try {
      if (agrees) await call('Consents.Give', consent);
      await submitDraft('interests', call('Interests.Set', { tags: all }));
      closeSheet();
    } catch (error) {
      wrong.value = (error as KithError).retryable ? strings.notSaved : (error as KithError).message;
    }
    busy.value = false;
  };
  // The outbox shows the error in a toast.
  const match = (on: boolean) => void interests.mutate('Interests.Pause', { paused: !on }).catch(() => {});
  return (
    <Sheet title={strings.yourInterests}>
      <form class="form scroll interests" onSubmit={(e) => void save(e)}>
        {strings.interestsSay.map((text, i) => (
          <p key={text} class={i ? 'small soft' : ''}>
            {text}
          </p>
        ))}
        {kept.length > 0 && (
          <div class="chosen tags">
            {kept.map((one) => (
              <button
                type="button"
                key={one}
                class="chip on"
                aria-label={strings.removeInterest(one)}
                onClick={() => {
                  removed.value = [...removed.value, one];
                }}
              >
                <span class="truncate" dir="auto">
                  {one}
                </span>
                <Icon name="x" small />
              </button>
            ))}
          </div>
        )}
        <label class="field">
          <input
            placeholder={strings.newInterests}
            aria-label={strings.newInterests}
            dir="auto"
            autocomplete="off"
            value={typed.value}
            onInput={(e) => {
              typed.value = e.currentTarget.value;
            }}
          />
        </label>
        <p class="small error-text" role="alert">
          {fit ? wrong.value : strings.interestsFit(maxTags, maxTagChars)}
        </p>
        <ul class="rows">
          <Switch name={strings.matching} hint={strings.matchingDescription} on={!paused} set={match} />
        </ul>
        <footer class="form-actions">
          <button class="button main" disabled={!fit} aria-disabled={busy.value}>
            {agrees ? strings.agreeAndSave : t.save}
          </button>
        </footer>
      </form>
    </Sheet>
  );
}
