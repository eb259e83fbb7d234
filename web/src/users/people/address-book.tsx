// Imports an address book to find users by phone number. The upload requires the user's consent.

import { useSignal } from '@preact/signals';
import { connected, type KithError } from '../../api/socket.ts';
import { PersonAvatar } from '../../ui/avatar.tsx';
import { Icon } from '../../ui/icons.tsx';
import { closeSheet, confirm, Sheet } from '../../ui/sheet.tsx';
import { toPerson } from '../../route.ts';
import { nameOf, person } from '../../store/state.ts';
import { consents } from '../../store/consents.ts';
import { contactsExtras } from '../../slots/native.ts';
import { contacts } from './contacts.ts';
import { importBook } from './import-book.ts';
import { bookOf, maxCards, cleanName, type Book, type Card } from './book.ts';
import { strings } from './strings.ts';
import './address-book.css';

/** The maximum file size in bytes. It is high because vCards can embed photos. */
const largest = 100e6;

/** The Contact Picker API, which some mobile browsers support. */
interface Picker {
  select(of: readonly ['name', 'tel'], how: { multiple: true }): Promise<{ name?: string[]; tel?: string[] }[]>;
}
const picker = (navigator as { contacts?: Picker }).contacts;

/** The number of unreadable contacts whose lines are named. */
const maxNamedProblems = 3;

/** readBookFile returns a vCard file's contacts, and a text about those that it has left out. */
async function readBookFile(file: File): Promise<{ found: Card[]; warning: string }> {
  if (file.size > largest) throw new Error(strings.book.tooLarge);
  const { readVCards, maxProblems } = await import('./vcard.ts');
  const { cards, problems } = readVCards(new Uint8Array(await file.arrayBuffer()));
  const summary = problems.length === maxProblems ? strings.book.refused : strings.book.leftOut(problems.length);
  const details = problems.slice(0, maxNamedProblems).map(({ line, cause }) => strings.book.problems[cause](line));
  return { found: cards, warning: problems.length ? [summary, ...details].join(' ') : '' };
}

export function AddressBook() {
  const cards = useSignal<readonly Card[] | undefined>(undefined);
  const prefix = useSignal('');
  const sent = useSignal<number | undefined>(undefined);
  const skipped = useSignal(0);
  const wrong = useSignal('');
  const consent = consents.value.find((c) => c.purpose === 'contacts');
  const book = cards.value && bookOf(cards.value, prefix.value);
  const read = (found: readonly Card[]) => {
    cards.value = found.length ? found : undefined;
    sent.value = undefined;
    wrong.value = found.length ? '' : strings.book.empty;
  };
  const readFile = async (file?: File) => {
    if (!file) return;
    try {
      const { found, warning } = await readBookFile(file);
      read(found);
      wrong.value = warning || wrong.value;
    } catch (e) {
      wrong.value = (e as Error).message;
    }
  };
  const pick = async () =>
    read(
      (await picker!.select(['name', 'tel'], { multiple: true })).map(({ name, tel }) => ({
        first: cleanName(name?.[0] ?? ''),
        last: '',
        numbers: tel ?? [],
      })),
    );
  const look = async (chosen: Book) => {
    skipped.value = 0;
    wrong.value = '';
    try {
      if (!consent?.given) await consents.mutate('Consents.Give', { purpose: 'contacts', version: consent?.version });
      sent.value = 0;
      for await (const reply of importBook(chosen)) {
        sent.value += reply.batch.length;
        skipped.value += reply.skipped;
      }
      cards.value = undefined;
    } catch (e) {
      wrong.value = (e as KithError).message;
      sent.value = undefined;
    }
  };
  const busy = sent.value !== undefined && Boolean(book);
  return (
    <Sheet title={strings.addressBook}>
      <div class="scroll pad address-book">
        <p class="small soft">{strings.book.means}</p>
        {!book && contactsExtras.render()}
        <p class="choose">
          <label class="button">
            <Icon name="phone" small />
            {strings.book.file}
            <input
              class="sr"
              type="file"
              accept=".vcf,text/vcard,text/x-vcard"
              disabled={busy}
              onChange={(e) => void readFile(e.currentTarget.files?.[0])}
            />
          </label>
          {picker && (
            <button class="button" disabled={busy} onClick={() => void pick().catch(() => {})}>
              {strings.book.here}
            </button>
          )}
        </p>
        {!book && sent.value === undefined && <p class="small soft">{strings.book.fileDescription}</p>}
        {book && <UploadPreview book={book} cut={cards.value!.length === maxCards} prefix={prefix} />}
        {wrong.value && (
          <p class="small error-text" role="alert">
            {wrong.value}
          </p>
        )}
        {busy && (
          <p class="small soft" role="status">
            {strings.book.looking(sent.value!, book!.contacts.length)}
          </p>
        )}
        {!book && sent.value !== undefined && skipped.value > 0 && (
          <p class="small soft">{strings.book.unreadable(skipped.value)}</p>
        )}
        {consent?.given && !book && <Matches />}
      </div>
      {book && (
        <footer class="form-actions">
          <button
            class="button main"
            disabled={busy || !connected.value || !book.contacts.length}
            onClick={() => void look(book)}
          >
            {consent?.given ? strings.book.look : strings.book.agree}
          </button>
        </footer>
      )}
    </Sheet>
  );
}

/** UploadPreview shows how many numbers can be imported, and asks for a country code if needed. */
function UploadPreview({ book, cut, prefix }: { book: Book; cut: boolean; prefix: { value: string } }) {
  return (
    <>
      <p role="status">
        <b>{strings.book.ready(book.contacts.length)}</b>
        {cut && <> {strings.book.cut(maxCards)}</>}
      </p>
      {(book.without > 0 || prefix.value) && (
        <label class="small">
          {book.without > 0 && strings.book.without(book.without)}
          <span class="field">
            <input
              inputMode="tel"
              autocomplete="tel-country-code"
              placeholder={strings.book.country}
              aria-label={strings.book.country}
              value={prefix.value}
              onInput={(e) => {
                prefix.value = e.currentTarget.value;
              }}
            />
          </span>
        </label>
      )}
      {book.unreadable > 0 && <p class="small soft">{strings.book.unreadable(book.unreadable)}</p>}
    </>
  );
}

/** Matches lists the imported contacts that have an account, and updates as more are found. */
function Matches() {
  const found = contacts.value.filter((c) => c.imported).map((c) => c.user_id!);
  const forget = () =>
    confirm(
      strings.book.forgetAsk,
      strings.book.forgetDescription,
      strings.book.forget,
      () => void contacts.mutate('Contacts.Forget', {}).catch(() => {}),
    );
  return (
    <>
      <h3>{strings.book.found}</h3>
      {found.length ? (
        <ul class="rows people">
          {found.map((id) => (
            <li key={id}>
              <a href={toPerson(id)} onClick={closeSheet}>
                <PersonAvatar id={id} size={36} />
                <b class="grow truncate" dir="auto">
                  {nameOf(person(id))}
                </b>
              </a>
            </li>
          ))}
        </ul>
      ) : (
        <p class="small soft">{strings.book.noneFound}</p>
      )}
      <button class="button bad" onClick={forget}>
        {strings.book.forget}
      </button>
    </>
  );
}
