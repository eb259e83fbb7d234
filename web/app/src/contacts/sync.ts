// Uploads the changes in the phone's address book when the app is opened. See docs/privacy.md.

import { CapacitorContacts } from '@capgo/capacitor-contacts';
import { effect, signal, untracked } from '@preact/signals';
import { call, connected, KithError } from '../../../src/api/socket.ts';
import { consents } from '../../../src/store/consents.ts';
import { outbox } from '../../../src/store/outbox.ts';
import { load, save } from '../../../src/store/persist.ts';
import { me } from '../../../src/store/state.ts';
import { onEvent } from '../../../src/store/sync.ts';
import { importBook } from '../../../src/users/people/import-book.ts';
import { bookOf } from '../../../src/users/people/book.ts';
import { foreground } from '../lifecycle.ts';
import { cardsOf, compare, keyOf, removals } from './changes.ts';
import { strings } from './strings.ts';

const purpose = 'contacts';
const stateKey = 'app:contacts';

/** The shortest time between automatic reads, in ms. On Android, a read delays the calls of all other plugins. */
const minReadInterval = 15 * 60_000;

/** SyncState is stored in the user's database, which signing out deletes. */
interface SyncState {
  on: boolean;
  /** Why sync is off, unless the user turned it off. */
  stoppedBy?: 'permission' | 'consent';
  /** When the consent was given, in Unix ms. Another time means that it was withdrawn in between. */
  consentAt?: number;
  /** The calling code, as the user typed it. */
  prefix?: string;
  /** The keys of the contacts that the server has. */
  uploaded?: readonly string[];
  /** The count of numbers that need a calling code. */
  without?: number;
}

/** state is undefined until it has loaded. */
export const state = signal<SyncState | undefined>(undefined);
export const activity = signal<'starting' | 'syncing' | undefined>(undefined);
export const problem = signal('');

/** isLimited is true if the user shares only some contacts with the app, which iOS allows. */
export const isLimited = signal(false);

let running = new AbortController();
let lastRead = 0;

function setState(next: SyncState) {
  state.value = next;
  void save(stateKey, next);
}

const update = (changes: Partial<SyncState>) => setState({ ...state.value!, ...changes });

/** Step awaits a promise, and throws if its task has been canceled meanwhile. */
type Step = <T>(promise: Promise<T>) => Promise<T>;

function cancel() {
  running.abort();
  activity.value = undefined;
  problem.value = '';
}

/** run cancels the current task, and runs another. */
async function run(kind: typeof activity.value, task: (step: Step) => Promise<void>) {
  cancel();
  running = new AbortController();
  const { signal: canceled } = running;
  activity.value = kind;
  try {
    await task((promise) => promise.finally(() => canceled.throwIfAborted()));
  } catch (error) {
    if (!canceled.aborted) problem.value = error instanceof KithError ? error.message : strings.readFailed;
  }
  if (!canceled.aborted) activity.value = undefined;
}

export function turnOff(stoppedBy?: SyncState['stoppedBy']) {
  cancel();
  setState({ on: false, stoppedBy, prefix: state.value?.prefix });
}

/** fetchConsent asks the server, because the cached consents can be older than a withdrawal. */
const fetchConsent = async () => (await call('Consents.List', {})).consents?.find((c) => c.purpose === purpose);

async function hasPermission() {
  const { readContacts } = await CapacitorContacts.checkPermissions();
  isLimited.value = readContacts === 'limited';
  return readContacts === 'granted' || readContacts === 'limited';
}

/** turnOn asks for the permission first, so that a refusal leaves no consent behind. */
export const turnOn = () =>
  run('starting', async (step) => {
    // iOS rejects the request if the user refuses.
    await step(CapacitorContacts.requestPermissions({ permissions: ['readContacts'] }).catch(() => {}));
    if (!(await step(hasPermission()))) return turnOff('permission');
    let consent = await step(fetchConsent());
    if (!consent?.given) {
      await step(consents.mutate('Consents.Give', { purpose, version: consent?.version }));
      consent = await step(fetchConsent());
    }
    setState({ on: true, consentAt: consent?.at, prefix: state.value?.prefix });
    void sync(true);
  });

export function setCallingCode(prefix: string) {
  update({ prefix });
  void sync(true);
}

/** sync checks the permission and the consent, and uploads changes. With `force`, it ignores minReadInterval. */
export async function sync(force = false) {
  if (!state.value?.on || (activity.value && !force)) return;
  await run('syncing', async (step) => {
    if (!(await step(hasPermission()))) return turnOff('permission');
    if (!connected.value) return;
    const consent = await step(fetchConsent());
    if (!consent?.given || consent.at !== state.value!.consentAt) return turnOff('consent');
    if (force || Math.abs(Date.now() - lastRead) >= minReadInterval) await uploadChanges(step);
  });
}

async function uploadChanges(step: Step) {
  const { contacts } = await step(
    CapacitorContacts.getContacts({ fields: ['givenName', 'familyName', 'displayName', 'phoneNumbers'] }),
  );
  lastRead = Date.now();
  const book = bookOf(cardsOf(contacts), state.value!.prefix ?? '');
  for (const { request, keys } of removals(book, state.value!.uploaded ?? [])) {
    await step(call('Contacts.Import', request));
    update({ uploaded: state.value!.uploaded!.filter((key) => !keys.includes(key)) });
  }
  const { changed, unchanged } = compare(book, state.value!.uploaded ?? []);
  update({ uploaded: unchanged, without: book.without });
  const batches = importBook(changed);
  for (let next = await step(batches.next()); !next.done; next = await step(batches.next())) {
    const keys = next.value.batch.map((contact) => keyOf(contact, book.callingCode));
    update({ uploaded: [...state.value!.uploaded!, ...keys] });
  }
}

export function startContactSync() {
  me.subscribe((user) => {
    cancel();
    state.value = undefined;
    if (!user) return;
    void load<SyncState>(stateKey).then((rows) => {
      state.value = rows.get(stateKey) ?? { on: false };
      void sync();
    });
  });
  effect(() => {
    if (foreground.value && connected.value) untracked(() => void sync());
  });
  onEvent((event) => {
    if (event.type === 'ConsentWithdrawn') void sync(true);
  });
  // A queued request stops the sync at once, even while the phone is offline.
  outbox.subscribe((items) => {
    if (!state.value?.on) return;
    for (const { method, request, error } of items) {
      if (error) continue;
      if (method === 'Contacts.Forget') turnOff();
      if (method === 'Consents.Withdraw' && (request as { purpose?: string }).purpose === purpose) turnOff('consent');
    }
  });
}
