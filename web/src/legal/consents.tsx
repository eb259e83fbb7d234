// For what the person lets the server use data that it does not need for messages.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call, open } from '../api/socket.ts';
import type { ConsentEntry, ConsentItem } from '../api/types.gen.ts';
import { Icon } from '../ui/icons.tsx';
import { Name, Rows, Switch } from '../ui/rows.tsx';
import { openSheet, Sheet } from '../ui/sheet.tsx';
import { meetings, offered, purpose as nearby } from '../nearby/state.ts';
import { isMinor } from '../people/report-age.tsx';
import { everyPage, mine, type Deed } from '../store/resource.ts';
import { moment } from '../i18n/all.ts';
import { say } from './strings.ts';

/** after is what is agreed when the person has changed their mind. */
function after(there: readonly ConsentItem[], { method, request }: Deed): readonly ConsentItem[] {
  if (method !== 'Consents.Give' && method !== 'Consents.Withdraw') return there;
  return there.map((c) => (c.purpose === request.purpose ? { ...c, given: method === 'Consents.Give' } : c));
}

export const consents = mine<readonly ConsentItem[]>({
  key: 'consents',
  first: [],
  after,
  events: ['ConsentGiven', 'ConsentWithdrawn'],
  ask: async (call) => (await call('Consents.List', {})).consents ?? [],
});

/** The words for a purpose; a server with features of its own may have others, in English. */
function wordsOf({ purpose = '', about }: ConsentItem, words: Record<string, { name: string; says: string }>) {
  const known = words[purpose];
  return { name: known?.name ?? purpose, hint: known?.says ?? about };
}

const ofNearby = ({ purpose }: ConsentItem) => purpose === nearby || purpose === meetings || purpose === 'interests';
const forAdults = (c: ConsentItem) =>
  ofNearby(c) || ['listed_page', 'recommendations', 'improve_assistants'].includes(c.purpose ?? '');

/** WardPurposes are for what the data of a child may be used, one row for each purpose. */
export const WardPurposes = ({ chosen, set }: { chosen: readonly string[]; set: (chosen: string[]) => void }) => (
  <>
    {consents.value
      .filter((c) => !forAdults(c))
      .map((c) => {
        const others = chosen.filter((p) => p !== c.purpose);
        return (
          <Switch
            key={c.purpose}
            {...wordsOf(c, say.wardPurposes)}
            on={chosen.includes(c.purpose!)}
            set={(on) => set(on ? [...others, c.purpose!] : others)}
          />
        );
      })}
  </>
);

export function Consents() {
  const asked = consents.value.filter((c) => !forAdults(c) || (ofNearby(c) ? offered.value : !isMinor()) || c.given); // What is given can always be withdrawn.
  if (!asked.length) return null;
  const set = ({ purpose = '', version }: ConsentItem, on: boolean) =>
    void (
      on ? consents.does('Consents.Give', { purpose, version }) : consents.does('Consents.Withdraw', { purpose })
    ).catch(() => {}); // The page shows the server's sentence.
  return (
    <>
      <h2>{say.yourConsent}</h2>
      <Rows>
        {asked.map((c) => (
          <Switch key={c.purpose} {...wordsOf(c, say.purposes)} on={Boolean(c.given)} set={(on) => set(c, on)} />
        ))}
        <li>
          <button class="wide" aria-haspopup="dialog" onClick={() => openSheet(Ledger)}>
            <Name name={say.ledger} hint={say.ledgerSays} />
            <span class="value">
              <Icon name="next" small />
            </span>
          </button>
        </li>
      </Rows>
    </>
  );
}

type Entry = ConsentEntry & { name: string };

/** ledger returns everything that the person has ever agreed to or withdrawn, latest first. */
async function ledger(): Promise<Entry[]> {
  const all = [
    { purpose: 'terms', name: say.terms },
    ...consents.value.map((c) => ({ purpose: c.purpose!, ...wordsOf(c, say.purposes) })),
  ];
  const lists = await Promise.all(
    all.map(({ purpose, name }) =>
      everyPage(async (cursor) => {
        const { entries = [], cursor: next } = await call('Consents.History', { purpose, cursor });
        return { items: entries.map((e) => ({ ...e, name })), cursor: next };
      }),
    ),
  );
  return lists.flat().sort((a, b) => b.at! - a.at!);
}

function Ledger() {
  const entries = useSignal<Entry[] | undefined>(undefined);
  useEffect(() => {
    if (open.value)
      ledger().then(
        (all) => {
          entries.value = all;
        },
        () => {},
      );
  }, [open.value]);
  const did = (e: Entry) =>
    e.given ? say.agreedTo(e.version ?? 0) : e.device_id ? say.withdrawn : say.withdrawnByGuardian;
  return (
    <Sheet title={say.ledger}>
      {entries.value?.length ? (
        <ul class="rows scroll" tabIndex={0}>
          {entries.value.map((e) => (
            <li>
              <Name name={e.name} hint={did(e)} />
              <time class="small soft">{moment(e.at!)}</time>
            </li>
          ))}
        </ul>
      ) : (
        <p class="soft pad">{entries.value ? say.neverAgreed : !open.value && say.needsConnection}</p>
      )}
    </Sheet>
  );
}
