// Sheets are modal dialogs. Only one is open at a time, except that a viewer can cover it.
// Esc or the browser's Back button closes it.

import { batch, effect, signal } from '@preact/signals';
import type { ComponentChildren, ComponentType } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { hasInteracted } from './clickjacking.ts';
import { t } from '../i18n/index.ts';
import { Icon } from './icons.tsx';
import { UndoOffer } from './undo.tsx';
import { closeMenu, isMenuOpen, Menu } from './menu.tsx';
import { LoadStatus } from './load-status.tsx';

const opened = signal<ComponentType | undefined>(undefined);

const covering = signal<ComponentType | undefined>(undefined);

/** restoredDraft is set while the open sheet shows an earlier draft. Calling it resets the form. */
export const restoredDraft = signal<(() => void) | undefined>(undefined);

/** modalCount is the number of open modal dialogs. */
export const modalCount = signal(0);

/** showModal opens a modal dialog and returns a function that closes it. */
export function showModal(dialog: HTMLDialogElement): () => void {
  const closed = () => closeSheet();
  dialog.addEventListener('close', closed);
  dialog.showModal();
  modalCount.value++;
  return () => {
    dialog.removeEventListener('close', closed); // A late close event must not close the next sheet.
    dialog.close();
    modalCount.value--;
  };
}

/** openSheet shows a component that renders a Sheet, replacing any open sheet. */
export const openSheet = (what: ComponentType) => {
  batch(() => {
    restoredDraft.value = undefined;
    covering.value = undefined;
    opened.value = what;
  });
};

/** openOverSheet shows a modal component above the open sheet, which keeps its state. closeSheet closes only the former. */
export function openOverSheet(what: ComponentType) {
  if (opened.value) covering.value = what;
  else openSheet(what);
}

export const closeSheet = () => {
  if (covering.value) covering.value = undefined;
  else {
    restoredDraft.value = undefined;
    opened.value = undefined;
  }
};

/**
 * closeSheetOnBack adds a history entry for an open sheet or menu, so that Back closes it and stays on the page.
 * Closing a sheet in another way leaves its entry, because removing it would race with navigation. Back skips it.
 */
export function closeSheetOnBack() {
  const isSheetEntry = () => Boolean(history.state?.sheet);
  let sheetUrl = isSheetEntry() ? location.href : undefined; // Set while a sheet's entry is the current one.
  const isCovered = () => Boolean(covering.value ?? opened.value) || isMenuOpen();
  const addEntry = () => {
    if (!isCovered() || isSheetEntry()) return;
    history.pushState({ sheet: true }, '');
    sheetUrl = location.href;
  };
  effect(addEntry);
  addEventListener('popstate', (event) => {
    const leftSheetEntry = !isSheetEntry() && location.href === sheetUrl;
    sheetUrl = isSheetEntry() ? location.href : undefined;
    if (leftSheetEntry && !isCovered()) history.back();
    else if (leftSheetEntry && isMenuOpen()) closeMenu();
    else if (leftSheetEntry || event.state?.sheet) closeSheet();
    else if (opened.value) addEntry(); // The page behind the sheet has changed.
  });
}

/** SheetHost renders the open sheet. Mount it once per page. */
export function SheetHost() {
  const What = opened.value;
  const Cover = covering.value;
  return (
    <>
      {What && <What />}
      {Cover && <Cover />}
    </>
  );
}

export function Sheet({ title, children }: { title: string; children: ComponentChildren }) {
  const box = useRef<HTMLDialogElement>(null);
  const typed = useRef(false); // After any input, backdrop clicks no longer close the sheet.
  useLayoutEffect(() => showModal(box.current!), []);
  return (
    // biome-ignore lint/a11y/useKeyWithClickEvents: a click on the backdrop closes the dialog, as Esc does
    <dialog
      class="modal card"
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
      {restoredDraft.value && (
        <p class="restored-draft small soft">
          <span class="grow">{t.draftRestored}</span>
          <button type="button" class="button little" onClick={restoredDraft.value}>
            {t.startOver}
          </button>
        </p>
      )}
      <UndoOffer />
      <LoadStatus />
      {children}
      <Menu inSheet />
    </dialog>
  );
}

/**
 * confirm opens a confirmation sheet. Until the user has interacted with the page, Cancel gets the focus,
 * so that a keystroke meant for another site cannot confirm.
 */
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
      <footer class="form-actions">
        <button class="button" autofocus={!hasInteracted} onClick={closeSheet}>
          {action.startsWith(t.cancel) ? t.back : t.cancel}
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
