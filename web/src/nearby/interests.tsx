// The person's interests, and whether people nearby are matched by them.

import { useSignal } from '@preact/signals';
import { call, type Refused } from '../api/socket.ts';
import type { GetInterestsResponse } from '../api/types.gen.ts';
import { Icon } from '../ui/icons.tsx';
import { Switch } from '../ui/rows.tsx';
import { closeSheet, openSheet, Sheet } from '../ui/sheet.tsx';
import { mine } from '../store/resource.ts';
import { t } from '../i18n/all.ts';
import { tagsIn } from './tags.ts';
import { say } from './strings.ts';

/** consent has the version for which the words below were written. */
const consent = { purpose: 'interests', version: 1 };
const [maxTags, maxTagChars] = [20, 30]; // As on the server.

const interests = mine<(GetInterestsResponse & { agreed: boolean }) | undefined>({
  key: 'interests',
  first: undefined,
  events: ['InterestsChanged', 'ConsentGiven', 'ConsentWithdrawn'],
  async ask(from) {
    const [own, { consents }] = await Promise.all([from('Interests.Get', {}), from('Consents.List', {})]);
    return { ...own, agreed: Boolean(consents?.some((c) => c.purpose === consent.purpose && c.given)) };
  },
  after: (there, deed) =>
    there && deed.method === 'Interests.Pause' ? { ...there, paused: deed.request.paused } : there,
});

export function Interests() {
  const { tags, paused } = interests.value ?? {};
  return (
    <p class="folk">
      <button class="one" aria-haspopup="dialog" disabled={!interests.value} onClick={() => openSheet(Editing)}>
        <span class="sign">
          <Icon name="star" />
        </span>
        <span class="grow">
          <span class="who">
            <b class="cut">{say.yourInterests}</b>
          </span>
          <span class="small soft cut" dir="auto">
            {paused ? say.matchingOff : (tags?.join(', ') ?? say.noInterests)}
          </span>
        </span>
      </button>
    </p>
  );
}

function Editing() {
  const { tags = [], paused, agreed } = interests.value!;
  const [removed, typed, wrong, busy] = [
    useSignal<readonly string[]>([]),
    useSignal(''),
    useSignal(''),
    useSignal(false),
  ];
  const kept = tags.filter((one) => !removed.value.includes(one)); // So what another device adds meanwhile is not lost.
  const all = [...new Set([...kept, ...tagsIn(typed.value)])];
  const fit = all.length <= maxTags && all.every((one) => [...one].length <= maxTagChars);
  const agrees = !agreed && all.length > 0;
  const save = async (e: Event) => {
    e.preventDefault();
    if (busy.value) return;
    [busy.value, wrong.value] = [true, ''];
    try {
      if (agrees) await call('Consents.Give', consent);
      await call('Interests.Set', { tags: all });
      closeSheet();
    } catch (no) {
      wrong.value = (no as Refused).passing ? say.notSaved : (no as Refused).message;
    }
    busy.value = false;
  };
  const match = (on: boolean) => void interests.does('Interests.Pause', { paused: !on }).catch(() => {}); // The page shows the server's sentence.
  return (
    <Sheet title={say.yourInterests}>
      <form class="form scroll interests" onSubmit={(e) => void save(e)}>
        {say.interestsSay.map((text, i) => (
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
                aria-label={say.removeInterest(one)}
                onClick={() => {
                  removed.value = [...removed.value, one];
                }}
              >
                <span class="cut" dir="auto">
                  {one}
                </span>
                <Icon name="x" small />
              </button>
            ))}
          </div>
        )}
        <label class="field">
          <input
            placeholder={say.newInterests}
            aria-label={say.newInterests}
            dir="auto"
            autocomplete="off"
            value={typed.value}
            onInput={(e) => {
              typed.value = e.currentTarget.value;
            }}
          />
        </label>
        <p class="small wrong" role="alert">
          {fit ? wrong.value : say.interestsFit(maxTags, maxTagChars)}
        </p>
        <ul class="rows">
          <Switch name={say.matching} hint={say.matchingSays} on={!paused} set={match} />
        </ul>
        <footer class="ends">
          <button class="button main" disabled={!fit} aria-disabled={busy.value}>
            {agrees ? say.agreeAndSave : t.save}
          </button>
        </footer>
      </form>
    </Sheet>
  );
}
