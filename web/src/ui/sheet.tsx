// A sheet asks for something before the person goes on. One is open at a time; Esc closes it.

import { signal } from '@preact/signals';
import type { ComponentChildren, ComponentType } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { hasInteracted } from './clickjacking.ts';
import { t } from '../i18n/index.ts';
import { Icon } from './icons.tsx';

const opened = signal<ComponentType | undefined>(undefined);

/** modalCount counts the dialogs that stand in front of the page. */
export const modalCount = signal(0);

/** showModal shows a dialog in front of the page, until the returned function is called. */
export function showModal(dialog: HTMLDialogElement): () => void {
  const closed = () => closeSheet();
  dialog.addEventListener('close', closed);
  dialog.showModal();
  modalCount.value++;
  return () => {
    dialog.removeEventListener('close', closed); // Its place may be another sheet's by then.
    dialog.close();
    modalCount.value--;
  };
}

/** openSheet shows what returns a Sheet. */
export const openSheet = (what: ComponentType) => {
  opened.value = what;
};
export const closeSheet = () => {
  opened.value = undefined;
};

/** SheetHost shows the one that is open. It stands once in the page. */
export function SheetHost() {
  const What = opened.value;
  return What ? <What /> : null;
}

export function Sheet({ title, children }: { title: string; children: ComponentChildren }) {
  const box = useRef<HTMLDialogElement>(null);
  const typed = useRef(false); // From then on a stray click beside the sheet does not close it.
  useLayoutEffect(() => showModal(box.current!), []);
  return (
    // biome-ignore lint/a11y/useKeyWithClickEvents: a click on the backdrop closes the dialog, as Esc does
    <dialog
      class="over card"
      ref={box}
      aria-label={title}
      onInput={() => {
        typed.current = true;
      }}
      onClick={(e) => {
        if (e.target === box.current && !typed.current) closeSheet();
      }}
    >
      <header class="bar">
        <h2 class="grow">{title}</h2>
        <button class="icon" aria-label={t.close} onClick={closeSheet}>
          <Icon name="x" />
        </button>
      </header>
      {children}
    </dialog>
  );
}

/** confirm asks whether to do what cannot be taken back. If only a link has asked, a key that was meant for another site says no. */
export function confirm(
  question: string,
  explanation: string,
  action: string,
  act: () => void,
  choices?: ComponentChildren,
  tone: 'bad' | 'main' = 'bad',
) {
  openSheet(() => (
    <Sheet title={question}>
      <p class="soft pad">{explanation}</p>
      {choices}
      <footer class="ends">
        <button class="button" autofocus={!hasInteracted} onClick={closeSheet}>
          {t.cancel}
        </button>
        <button
          class={`button ${tone}`}
          autofocus={hasInteracted}
          onClick={() => {
            closeSheet();
            act();
          }}
        >
          {action}
        </button>
      </footer>
    </Sheet>
  ));
}
