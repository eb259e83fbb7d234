// Static placeholder rows for a loading list. They appear after a short delay to avoid flicker.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { t } from '../i18n/index.ts';

const showDelay = 300;

export function Skeleton() {
  const late = useSignal(false);
  useEffect(() => {
    const timer = setTimeout(() => {
      late.value = true;
    }, showDelay);
    return () => clearTimeout(timer);
  }, []);
  if (!late.value) return null;
  return (
    <>
      {[0, 1, 2].map((i) => (
        <li key={i} class="skeleton" aria-busy="true" aria-label={t.loading}>
          <span class="avatar" />
          <span class="two-line grow">
            <i />
            <i />
          </span>
        </li>
      ))}
    </>
  );
}
