// The user's consents to optional data processing.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call, connected } from '../../api/socket.ts';
import type { ConsentEntry, ConsentItem } from '@kith/sdk/types';
import { Icon } from '../../ui/icons.tsx';
import { RowLabel, Rows, Switch } from '../../ui/rows.tsx';
import { openSheet, Sheet } from '../../ui/sheet.tsx';
import { encountersPurpose, nearbyEnabled, purpose as nearby } from '../../store/nearby.ts';
import { isMinor } from '../../store/age.ts';
import { fetchAllPages } from '../../store/resource.ts';
import { formatDateTime } from '../../i18n/index.ts';
import { consents } from '../../store/consents.ts';
import { askCrossBorder, confirmTransfer, crossBorderPurpose } from '../../slots/cross-border.ts';
import { strings } from './strings.ts';

/**
 * wordsOf returns a purpose's localized name and description. Custom purposes fall back to the server's
 * English text.
 */
function wordsOf({ purpose = '', about }: ConsentItem, words: Record<string, { name: string; description: string }>) {
  const known = words[purpose];
  return { name: known?.name ?? purpose, hint: known?.description ?? about };
}

const ofNearby = ({ purpose }: ConsentItem) =>
  purpose === nearby || purpose === encountersPurpose || purpose === 'interests';
const forAdults = (c: ConsentItem) =>
  ofNearby(c) ||
  ['listed_page', 'recommendations', 'browsing_recommendations', 'improve_assistants', 'agents'].includes(
    c.purpose ?? '',
  );

/** WardPurposes renders a switch for each purpose that a guardian can allow for a child. */
export const WardPurposes = ({ chosen, set }: { chosen: readonly string[]; set: (chosen: string[]) => void }) => (
  <>
    {consents.value
      .filter((c) => !forAdults(c))
      .map((c) => {
        const others = chosen.filter((p) => p !== c.purpose);
        return (
          <Switch
            key={c.purpose}
            {...wordsOf(c, strings.wardPurposes)}
            on={chosen.includes(c.purpose!)}
            set={(on) => set(on ? [...others, c.purpose!] : others)}
          />
        );
      })}
  </>
);

async function setConsent(consent: ConsentItem, on: boolean) {
  const { purpose, version } = consent;
  if (!on) return consents.mutate('Consents.Withdraw', { purpose });
  if (purpose === crossBorderPurpose) await askCrossBorder();
  else if (await confirmTransfer(consent)) return consents.mutate('Consents.Give', { purpose, version });
  return consents.refresh(); // This resets the switch if the user declined.
}

export function Consents() {
  const requested = consents.value.filter(
    (c) => !forAdults(c) || (ofNearby(c) ? nearbyEnabled.value : !isMinor()) || c.given,
  ); // Always list active consents, so that they can be withdrawn.
  if (!requested.length) return null;
  const set = (consent: ConsentItem, on: boolean) => void setConsent(consent, on).catch(() => {}); // The outbox reports the error.
  return (
    <>
      <h2>{strings.yourConsent}</h2>
      <Rows>
        {requested.map((c) => (
          <Switch key={c.purpose} {...wordsOf(c, strings.purposes)} on={Boolean(c.given)} set={(on) => set(c, on)} />
        ))}
        <li>
          <button class="wide" aria-haspopup="dialog" onClick={() => openSheet(ConsentHistory)}>
            <RowLabel name={strings.ledger} hint={strings.ledgerDescription} />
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

/** ledger returns the user's full consent history, newest first. */
async function ledger(): Promise<Entry[]> {
  const all = [
    { purpose: 'terms', name: strings.terms },
    ...consents.value.map((c) => ({ purpose: c.purpose!, ...wordsOf(c, strings.purposes) })),
  ];
  const lists = await Promise.all(
    all.map(({ purpose, name }) =>
      fetchAllPages(async (cursor) => {
        const { entries = [], cursor: next } = await call('Consents.History', { purpose, cursor });
        return { items: entries.map((e) => ({ ...e, name })), cursor: next };
      }),
    ),
  );
  return lists.flat().sort((a, b) => b.at! - a.at!);
}

function ConsentHistory() {
  const entries = useSignal<Entry[] | undefined>(undefined);
  useEffect(() => {
    if (connected.value)
      ledger().then(
        (all) => {
          entries.value = all;
        },
        () => {},
      );
  }, [connected.value]);
  const did = (e: Entry) =>
    e.given ? strings.agreedTo(e.version ?? 0) : e.device_id ? strings.withdrawn : strings.withdrawnByGuardian;
  return (
    <Sheet title={strings.ledger}>
      {entries.value?.length ? (
        <ul class="rows scroll" tabIndex={0}>
          {entries.value.map((e) => (
            <li>
              <RowLabel name={e.name} hint={did(e)} />
              <time class="small soft">{formatDateTime(e.at!)}</time>
            </li>
          ))}
        </ul>
      ) : (
        <p class="soft pad">{entries.value ? strings.neverAgreed : !connected.value && strings.needsConnection}</p>
      )}
    </Sheet>
  );
}
