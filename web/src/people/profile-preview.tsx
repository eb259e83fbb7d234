// How the person looks to others. The server says it by the same rules by which it shows them.

import { signal, useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call, open } from '../api/socket.ts';
import type { PersonItem, PrivacyDecision } from '../api/types.gen.ts';
import { sharedGroup } from '../groups/acquaintances.ts';
import { picking } from '../groups/people-picker.tsx';
import { Icon } from '../ui/icons.tsx';
import { closeSheet, openSheet } from '../ui/sheet.tsx';
import { offered } from '../nearby/state.ts';
import { Portrait } from '../profiles/person.tsx';
import { me, nameOf, person } from '../store/state.ts';
import { blocked } from './blocked.tsx';
import { Copy } from '../legal/data-export.tsx';
import { rules, type Chosen, type Ruled } from './rules.ts';
import { say } from './strings.ts';

/** Somebody looks: anybody of an audience, or a person. */
type Looker = 'EVERYBODY' | 'FRIENDS' | { id: string };

/** picked are the people whom the person has chosen during this visit. */
const picked = signal<readonly string[]>([]);

/** Seen is a card as somebody gets it, and which rules decide about it. */
interface Seen {
  card: PersonItem;
  decisions: readonly PrivacyDecision[];
}

async function look(as: Looker): Promise<Seen> {
  const question = typeof as === 'string' ? { as } : { user_id: as.id, conversation_id: await sharedGroup(as.id) };
  const [{ person: card = {} }, { decisions = [] }] = await Promise.all([
    call('People.Preview', question),
    call('Privacy.Explain', question),
  ]);
  return { card, decisions };
}

export function Looks() {
  const as = useSignal<Looker>('EVERYBODY');
  const seen = useSignal<Seen | undefined>(undefined);
  const mine = person(me.value);
  useEffect(() => {
    let late = false;
    if (open.value)
      void look(as.value)
        .catch(() => undefined)
        .then((next) => {
          if (!late) seen.value = next;
        });
    else seen.value = undefined; // What was true before may not be any more.
    return () => {
      late = true;
    };
  }, [as.value, open.value, rules.value, blocked.value, mine]);
  const tab = (looker: Looker, name: string) => {
    const on =
      typeof looker === 'string' ? as.value === looker : typeof as.value !== 'string' && as.value.id === looker.id;
    return (
      <button
        key={name}
        aria-pressed={on}
        onClick={() => {
          as.value = looker;
        }}
      >
        <span class="cut" dir="auto">
          {name}
        </span>
      </button>
    );
  };
  const pick = () =>
    openSheet(
      picking({
        title: say.lookTo,
        action: say.show,
        without: picked.value,
        done(ids) {
          closeSheet();
          picked.value = [...picked.value, ...ids];
          as.value = { id: ids[0]! };
        },
      }),
    );
  return (
    <aside class="seen" aria-label={say.howYouLook}>
      <h2>{say.howYouLook}</h2>
      <div class="tabs" role="group" aria-label={say.howYouLook}>
        {tab('EVERYBODY', say.stranger)}
        {tab('FRIENDS', say.friend)}
        {picked.value.map((id) => tab({ id }, nameOf(person(id))))}
        <button aria-label={say.somebodyElse} onClick={pick}>
          <Icon name="plus" small />
        </button>
      </div>
      {seen.value ? (
        <Card seen={seen.value} who={typeof as.value === 'string' ? '' : nameOf(person(as.value.id))} />
      ) : (
        !open.value && <p class="small soft">{say.needsConnection}</p>
      )}
      <Copy />
    </aside>
  );
}

function Card({ seen: { card, decisions }, who }: { seen: Seen; who: string }) {
  const why = (d: PrivacyDecision) =>
    d.reason === 'RULE'
      ? say.audiences[d.audience as Chosen].only
      : d.reason === 'MINOR'
        ? say.asMinor
        : say.notFor(who);
  const hidden = decisions
    .filter((d) => d.act !== 'SEE_LIVE' && (d.act !== 'SEE_NEARBY' || offered.value))
    .filter((d) => !d.allowed && d.act! in say.acts && d.act !== 'SEND_MESSAGE'); // The button says that.
  return (
    <>
      <div class="card">
        <Portrait person={{ ...card, user_id: me.value }}>
          <span class="button main">{card.may_write ? say.message : say.sendRequest}</span>
        </Portrait>
      </div>
      {decisions.some((d) => d.reason === 'BLOCKED') ? (
        <p class="small soft below">{say.blockedSays(who)}</p>
      ) : (
        <ul class="hidden small">
          {hidden.map((d) => (
            <li key={d.act}>
              <Icon name="lock" small />
              {say.acts[d.act as Ruled].name}: {why(d)}
            </li>
          ))}
        </ul>
      )}
    </>
  );
}
