// Storage settings: shows the size of the cache, and clears it.

import { signal } from '@preact/signals';
import { Lazy } from '../../ui/lazy.tsx';
import { Rows } from '../../ui/rows.tsx';
import { confirm } from '../../ui/sheet.tsx';
import { eraseCache, savedPlaces } from '../../store/persist.ts';
import { withUnsentWarning } from '../../identity/accounts/sign-out.tsx';
import { formatBytes, t } from '../../i18n/index.ts';
import { hasEncryptedChats } from '../../store/encrypted-history.ts';
import { storageSections } from '../../slots/settings.ts';

/** storageUsage is the browser's estimate in bytes, or 0 if unavailable. */
export const storageUsage = signal(0);

export async function estimateStorage() {
  storageUsage.value = (await navigator.storage?.estimate?.())?.usage ?? 0; // Available only on HTTPS and localhost.
}

/** forgetAll asks for confirmation, then clears the cache and reloads. */
const forgetAll = () =>
  confirm(
    t.forgetHere,
    withUnsentWarning(savedPlaces.get() ? `${t.forgetHereDescription} ${t.placesStay}` : t.forgetHereDescription),
    t.forget,
    async () => {
      await eraseCache();
      location.reload();
    },
  );

export const StorageSettings = () => (
  <>
    <p class="soft">{t.keptDescription}</p>
    <Rows>
      <li>
        <span class="grow">
          <b>{t.keptHere}</b>
          {(storageUsage.value > 0 || hasEncryptedChats.value) && (
            <>
              <br />
              <span class="small soft">
                {hasEncryptedChats.value ? t.cacheKeepsEncrypted : formatBytes(storageUsage.value)}
              </span>
            </>
          )}
        </span>
        <button class="button little bad" onClick={forgetAll}>
          {t.forget}
        </button>
      </li>
    </Rows>
    {storageSections.render(estimateStorage)}
    <Lazy load={() => import('../../messaging/files/usage.tsx')} name="FileUsage" />
  </>
);
