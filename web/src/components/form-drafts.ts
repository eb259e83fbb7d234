// Keeps what the user has entered in a form on this device, until they submit it or start over. A draft survives
// Back, Cancel and a reload.

import { signal, type Signal } from '@preact/signals';
import { useLayoutEffect, useMemo } from 'preact/hooks';
import { restoredDraft } from '../ui/sheet.tsx';
import { offerUndo } from '../ui/undo.tsx';
import { beforeErase, load, save } from '../store/persist.ts';

/** A draft is deleted when it has not changed for this many ms. */
const lifetime = 30 * 86_400_000;
const prefix = 'form:';

/** A Row is one field of a draft. Fields are stored separately, so that typing does not rewrite a photo. */
interface Row {
  value: unknown;
  at: number;
  /** In a form that edits something, the field's saved value. The draft is void once that has changed. */
  original?: string;
}

interface Field {
  key: string;
  state: Signal<unknown>;
  initial: unknown;
}

const rows = new Map<string, Row>();
const mounted = new Set<Field>();

const loaded = load<Row>(prefix).then((stored) => {
  for (const [key, row] of stored) {
    if (Date.now() - row.at > lifetime) void save(key, undefined);
    else if (!rows.has(key)) rows.set(key, row);
  }
});
beforeErase.add(async () => rows.clear());

function put(key: string, row: Row | undefined) {
  if (!row && !rows.has(key)) return;
  if (row) rows.set(key, row);
  else rows.delete(key);
  void save(key, row);
}

const prefixOf = (form: string) => `${prefix}${form}/`;

/** fingerprint compares values, which can contain files. Empty text counts as absent. */
const fingerprint = (value: unknown) =>
  JSON.stringify(value, (_, v) => (v instanceof Blob ? `${v.type} ${v.size}` : v === '' ? undefined : v)) ?? '';

/**
 * useDraft is like useSignal, for one field of a form. `form` identifies the form and its subject, such as "poll 12". Set
 * `edits` if `initial` is a saved value, so that an old draft cannot overwrite a newer one. `redact` removes what must
 * not be stored.
 */
export function useDraft<T>(
  form: string,
  name: string,
  initial: T,
  edits = false,
  redact = (value: T) => value,
): Signal<T> {
  const key = prefixOf(form) + name;
  const { state, stored, original } = useMemo(() => {
    const original = edits ? fingerprint(initial) : undefined;
    const stored = () => (rows.get(key)?.original === original ? rows.get(key) : undefined);
    return { state: signal(stored() ? (stored()!.value as T) : initial), stored, original };
  }, [key]);
  useLayoutEffect(() => {
    const field = { key, state, initial };
    let last = state.peek();
    const restore = () => {
      const row = stored();
      if (!row || !mounted.has(field)) return;
      last = row.value as T;
      state.value = last;
      if (document.querySelector('dialog[open]')) restoredDraft.value = () => startOver(form);
    };
    mounted.add(field);
    const untouched = last;
    void loaded.then(() => state.peek() === untouched && restore());
    const stop = state.subscribe((value) => {
      if (value === last) return;
      last = value;
      const kept = redact(value);
      put(key, fingerprint(kept) === fingerprint(initial) ? undefined : { value: kept, original, at: Date.now() });
    });
    return () => {
      stop();
      mounted.delete(field);
    };
  }, [key]);
  return state;
}

/** readDraft returns a field of a form's draft, or undefined. It is for a form that reopens by itself. */
export async function readDraft<T>(form: string, name: string): Promise<T | undefined> {
  await loaded;
  return rows.get(prefixOf(form) + name)?.value as T | undefined;
}

/** writeDraft stores a field for readDraft. */
export const writeDraft = (form: string, name: string, value: unknown) =>
  put(prefixOf(form) + name, { value, at: Date.now() });

/** clearDraft deletes a form's draft, and returns a function that brings it back. It does not change the open form. */
export function clearDraft(form: string): () => void {
  const removed = [...rows].filter(([key]) => key.startsWith(prefixOf(form)));
  for (const [key] of removed) put(key, undefined);
  return () => {
    for (const [key, row] of removed) if (!rows.has(key)) put(key, row);
  };
}

/**
 * submitDraft deletes a form's draft while `request` is pending, so that it cannot be submitted twice. It brings the draft
 * back if the request fails. Callers may ignore the result.
 */
export function submitDraft<T>(form: string, request: Promise<T>): Promise<T> {
  request.catch(clearDraft(form));
  return request;
}

function startOver(form: string) {
  const fields = [...mounted].filter(({ key }) => key.startsWith(prefixOf(form)));
  const values = fields.map(({ state }) => state.peek());
  const bringBack = clearDraft(form);
  for (const { state, initial } of fields) state.value = initial;
  restoredDraft.value = undefined;
  offerUndo(() => {
    bringBack();
    for (const [i, { state }] of fields.entries()) state.value = values[i];
  });
}
