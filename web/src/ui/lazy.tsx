// Loads a component on first render. A slow load shows progress, and a failed one shows an error.

import { signal, useSignal } from '@preact/signals';
import type { ComponentType } from 'preact';
import { useEffect } from 'preact/hooks';
import { showLoad } from '../store/loads.ts';
import { lastError } from '../store/outbox.ts';
import { t } from '../i18n/index.ts';
import { Icon } from './icons.tsx';

interface Props<M, K extends keyof M> {
  load: () => Promise<M>;
  name: K;
  props?: M[K] extends ComponentType<infer P> ? P : never;
  quiet?: boolean; // Hides the progress and the error, for components too small to display it.
}

export function Lazy<M extends Record<string, unknown>, K extends keyof M & string>({
  load,
  name,
  props,
  quiet,
}: Props<M, K>) {
  const key = `${name}`;
  const failed = useSignal(false);
  useEffect(() => {
    if (loaded.value.has(key)) return;
    const hideProgress = quiet ? undefined : showLoad({});
    load()
      .finally(hideProgress)
      .then(
        (m) => {
          loaded.value = new Map(loaded.value).set(key, m[name] as ComponentType);
        },
        () => {
          failed.value = true;
        },
      );
    return hideProgress;
  }, [key]);
  const Screen = loaded.value.get(key) as ComponentType<object> | undefined;
  if (Screen) return <Screen {...(props ?? {})} />;
  return failed.value && !quiet ? (
    <div class="empty-state bad grow">
      <Icon name="warn" />
      <h2>{t.notLoaded}</h2>
      <p class="small soft">{t.notLoadedWhy}</p>
      {/* Browsers remember a failed import until the page reloads. */}
      <button class="button" onClick={() => location.reload()}>
        {t.reload}
      </button>
    </div>
  ) : null;
}

const loaded = signal<ReadonlyMap<string, ComponentType>>(new Map());

/**
 * lazyModule returns a function that starts loading a module, and returns the module once it has loaded. A component
 * that calls the function rerenders at that time.
 */
export function lazyModule<M>(load: () => Promise<M>): () => M | undefined {
  const module = signal<M | undefined>(undefined);
  return () => {
    if (!module.value)
      load().then(
        (m) => {
          module.value = m;
        },
        () => {}, // The next call retries.
      );
    return module.value;
  };
}

// Show a toast if a dynamic import, such as a menu or sheet, fails and no caller handles the error.
let unloaded: unknown;
addEventListener('vite:preloadError', (event) => {
  unloaded = (event as Event & { payload: unknown }).payload;
});
addEventListener('unhandledrejection', (event) => {
  if (event.reason !== unloaded) return;
  event.preventDefault();
  lastError.value = t.notLoadedWhy;
});
