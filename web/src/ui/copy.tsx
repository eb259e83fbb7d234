// A button that copies text to the clipboard.

import { useSignal } from '@preact/signals';
import { t } from '../i18n/index.ts';

export function Copy({ text }: { text: string }) {
  const copied = useSignal(false);
  const copy = async () => {
    await navigator.clipboard.writeText(text);
    copied.value = true;
  };
  return navigator.clipboard ? (
    <button type="button" class="button little" aria-live="polite" onClick={() => void copy()}>
      {copied.value ? t.copied : t.copy}
    </button>
  ) : null;
}
