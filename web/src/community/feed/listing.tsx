// Settings for listing the user's page in search, including its tags and district.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call, type KithError } from '../../api/socket.ts';
import type { SetListedPageRequest } from '@kith/sdk/types';
import { RowLabel, Rows, Switch } from '../../ui/rows.tsx';
import { parseTags } from '../../location/nearby/tags.ts';
import { lastError } from '../../store/outbox.ts';
import { useQuery } from '../../store/queries.ts';
import { consentSetting } from '../../store/consent-setting.ts';
import { chooseDistrict } from './area.tsx';
import { strings } from './strings.ts';
import { usersMay } from '../../store/message-limits.ts';

/** Enough characters for the server's limit of 10 tags of 30 characters, plus separators. */
const longestTags = 320;

export function Listing() {
  const listed = consentSetting('listed_page');
  return (
    <Rows>
      <Switch name={strings.listMe} hint={strings.listMeDescription} {...listed} />
      {listed.on && usersMay('change_profiles') && <ListingFields />}
    </Rows>
  );
}

/**
 * ListingFields edits the page's tags and district, and saves each change immediately. Discovery.SetPage
 * replaces both fields, so each save first fetches the current values to avoid overwriting a recent
 * change.
 */
function ListingFields() {
  const [{ value: own }, again] = useQuery(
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
      .catch((error: KithError) => {
        lastError.value = error.message;
      });
  };
  const [{ value: middle }, place] = useQuery(
    async () => own?.district && (await import('../tribes/home-area.ts')).formatCenter(own.district),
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
          <RowLabel name={strings.ownTags} hint={strings.ownTagsDescription} />
          <span class="field">
            <input
              dir="auto"
              autocomplete="off"
              maxLength={longestTags}
              value={typed.value ?? own.tags?.join(', ') ?? ''}
              onInput={(e) => {
                typed.value = e.currentTarget.value;
              }}
              onChange={(e) => save({ tags: parseTags(e.currentTarget.value) })}
            />
          </span>
        </label>
      </li>
      <li>
        <RowLabel
          name={strings.ownDistrict}
          hint={own.district ? strings.ownDistrictIs(middle || '…') : strings.ownDistrictDescription}
        />
        <button
          class="button little"
          aria-haspopup={own.district ? undefined : 'dialog'}
          onClick={() => (own.district ? save({ district: '' }) : chooseDistrict((district) => save({ district })))}
        >
          {own.district ? strings.removeDistrict : strings.chooseDistrict}
        </button>
      </li>
    </>
  );
}
