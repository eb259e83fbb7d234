// Copies a link, and confirms it with a toast.

import { t } from '../i18n/index.ts';
import { lastError } from '../store/outbox.ts';
import { openSheet, Sheet } from '../ui/sheet.tsx';

/** copyUrl shows the URL for manual copying if there is no clipboard, as on a server without HTTPS. */
export async function copyUrl(url: string) {
  try {
    await navigator.clipboard.writeText(url);
    lastError.value = t.linkCopied;
  } catch {
    openSheet(() => (
      <Sheet title={t.copyLink}>
        <div class="pad">
          <label class="field">
            <input readOnly autofocus aria-label={t.link} value={url} onFocus={(e) => e.currentTarget.select()} />
          </label>
        </div>
      </Sheet>
    ));
  }
}
