import { useSignal } from '@preact/signals';
import type { VNode } from 'preact';
import { useEffect } from 'preact/hooks';
import { t } from '../i18n/index.ts';

/** A wait of this many ms is unusual. */
const hintDelay = 15_000;

/** SlowHint appears once it has been mounted for a while. Render it during a wait that the user can cancel. */
export function SlowHint(): VNode | null {
  const isSlow = useSignal(false);
  useEffect(() => {
    const timer = setTimeout(() => {
      isSlow.value = true;
    }, hintDelay);
    return () => clearTimeout(timer);
  }, []);
  return isSlow.value ? <span class="small soft"> {t.takingLong}</span> : null;
}
