// Whether strangers find the person's page, and by which tags and district.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call, type Refused } from '../api/socket.ts';
import type { SetListedPageRequest } from '../api/types.gen.ts';
import { Name, Rows, Switch } from '../ui/rows.tsx';
import { tagsIn } from '../nearby/tags.ts';
import { refusal } from '../store/outbox.ts';
import { t } from '../i18n/all.ts';
import { useAsked } from '../tribes/queries.ts';
import { sentence } from '../tribes/common.tsx';
import { choice } from './consent.ts';
import { chooseDistrict } from './area.tsx';
import { say } from './strings.ts';

/** What the server takes: ten tags of 30 characters. */
const longestTags = 320;

export function Listing() {
  const listed = choice('listed_page');
  return (
    <Rows>
      <Switch name={say.listMe} hint={say.listMeSays} {...listed} />
      {listed.on && <Marks />}
    </Rows>
  );
}

/** Marks saves each change at once. It reads first, because another device, or the change before, may have set the other half. */
function Marks() {
  const [{ value: own }, again] = useAsked(
    () => call('Discovery.GetPage', {}),
    (event) => event.type === 'ConsentWithdrawn',
  );
  const typed = useSignal<string | undefined>(undefined);
  const turn = useSignal(Promise.resolve());
  const save = (change: SetListedPageRequest) => {
    turn.value = turn.value
      .then(async () => {
        await call('Discovery.SetPage', { ...(await call('Discovery.GetPage', {})), ...change });
        await again();
      })
      .catch((no: Refused) => {
        refusal.value = no.passing ? t.offline : sentence(no.message);
      });
  };
  const [{ value: middle }, place] = useAsked(
    async () => own?.district && (await import('../tribes/home-area.ts')).middleOf(own.district),
    () => false,
  );
  useEffect(() => {
    if (own?.district) void place();
  }, [own?.district]);
  if (!own) return null;
  return (
    <>
      <li class="own-tags">
        <label>
          <Name name={say.ownTags} hint={say.ownTagsSays} />
          <span class="field">
            <input
              dir="auto"
              autocomplete="off"
              maxLength={longestTags}
              value={typed.value ?? own.tags?.join(', ') ?? ''}
              onInput={(e) => {
                typed.value = e.currentTarget.value;
              }}
              onChange={(e) => save({ tags: tagsIn(e.currentTarget.value) })}
            />
          </span>
        </label>
      </li>
      <li>
        <Name name={say.ownDistrict} hint={own.district ? say.ownDistrictIs(middle || '…') : say.ownDistrictSays} />
        <button
          class="button little"
          aria-haspopup={own.district ? undefined : 'dialog'}
          onClick={() => (own.district ? save({ district: '' }) : chooseDistrict((district) => save({ district })))}
        >
          {own.district ? say.removeDistrict : say.chooseDistrict}
        </button>
      </li>
    </>
  );
}
