// Previews the user's profile as others see it. The server applies the same privacy rules as for real
// viewers.

import { signal, useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call, connected } from '../../api/socket.ts';
import type { PersonItem, PrivacyDecision } from '@kith/sdk/types';
import { sharedGroup } from '../../store/acquaintances.ts';
import { peoplePickerSheet } from '../../components/people-picker.tsx';
import { Icon } from '../../ui/icons.tsx';
import { closeSheet, openSheet } from '../../ui/sheet.tsx';
import { ProfileHeader } from './person.tsx';
import { me, nameOf, person } from '../../store/state.ts';
import { blocked } from '../../store/blocked.ts';
import { privacyPreviewNotes } from '../../slots/settings.ts';
import { asksGender, isRuleOffered, rules, type RuleAudience, type RuleAction } from './rules.ts';
import { strings } from './strings.ts';
import { usesFriends } from './friends.ts';

/** The viewer to simulate: an audience or a specific user. */
type Viewer = 'EVERYBODY' | 'CONTACTS' | 'FRIENDS' | { id: string };

/** The users selected as viewers since the page loaded. */
const picked = signal<readonly string[]>([]);

/** PreviewResult is the card that a viewer would see, and the privacy decisions behind it. */
interface PreviewResult {
  card: PersonItem;
  decisions: readonly PrivacyDecision[];
}

async function look(as: Viewer): Promise<PreviewResult> {
  const question = typeof as === 'string' ? { as } : { user_id: as.id, conversation_id: await sharedGroup(as.id) };
  const [{ person: card = {} }, { decisions = [] }] = await Promise.all([
    call('People.Preview', question),
    call('Privacy.Explain', question),
  ]);
  return { card, decisions };
}

export function ProfilePreview() {
  const as = useSignal<Viewer>('EVERYBODY');
  const seen = useSignal<PreviewResult | undefined>(undefined);
  const mine = person(me.value);
  useEffect(() => {
    let late = false;
    if (connected.value)
      void look(as.value)
        .catch(() => undefined)
        .then((next) => {
          if (!late) seen.value = next;
        });
    else seen.value = undefined; // Do not show a possibly stale preview offline.
    return () => {
      late = true;
    };
  }, [as.value, connected.value, rules.value, blocked.value, mine]);
  const tab = (looker: Viewer, name: string) => {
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
        <span class="truncate" dir="auto">
          {name}
        </span>
      </button>
    );
  };
  const pick = () =>
    openSheet(
      peoplePickerSheet({
        form: 'profile preview',
        title: strings.lookTo,
        action: strings.show,
        without: picked.value,
        done(ids) {
          closeSheet();
          picked.value = [...picked.value, ...ids];
          as.value = { id: ids[0]! };
        },
      }),
    );
  return (
    <aside class="preview-pane" aria-label={strings.howYouLook}>
      <h2>{strings.howYouLook}</h2>
      <div class="tabs" role="group" aria-label={strings.howYouLook}>
        {tab('EVERYBODY', strings.stranger)}
        {usesFriends() ? tab('FRIENDS', strings.friend) : tab('CONTACTS', strings.contact)}
        {picked.value.map((id) => tab({ id }, nameOf(person(id))))}
        <button aria-label={strings.somebodyElse} onClick={pick}>
          <Icon name="plus" small />
        </button>
      </div>
      {seen.value ? (
        <Card seen={seen.value} who={typeof as.value === 'string' ? '' : nameOf(person(as.value.id))} />
      ) : (
        !connected.value && <p class="small soft">{strings.needsConnection}</p>
      )}
      {privacyPreviewNotes.render()}
    </aside>
  );
}

function Card({ seen: { card, decisions }, who }: { seen: PreviewResult; who: string }) {
  const why = (d: PrivacyDecision) =>
    d.reason === 'RULE'
      ? strings.audiences[d.audience as RuleAudience].only
      : d.reason === 'MINOR'
        ? strings.asMinor
        : strings.notFor(who);
  const hidden = decisions
    .filter((d) => d.act !== 'SEE_LIVE')
    .filter((d) => isRuleOffered(d.act))
    .filter((d) => d.act !== 'SEE_GENDER' || asksGender())
    .filter((d) => !d.allowed && d.act! in strings.acts && d.act !== 'SEND_MESSAGE'); // The button already shows this rule.
  return (
    <>
      <div class="card">
        <ProfileHeader person={{ ...card, user_id: me.value }}>
          <span class="button main">{card.may_write ? strings.message : strings.sendMessageRequest}</span>
        </ProfileHeader>
      </div>
      {decisions.some((d) => d.reason === 'BLOCKED') ? (
        <p class="small soft below">{strings.blockedDescription(who)}</p>
      ) : (
        <ul class="hidden small">
          {hidden.map((d) => (
            <li key={d.act}>
              <Icon name="lock" small />
              {strings.acts[d.act as RuleAction].name}: {why(d)}
            </li>
          ))}
        </ul>
      )}
    </>
  );
}
