// Recommendations, for whoever has chosen them. Each says why it is here. They are never among the posts of the feed.

import { useSignal } from '@preact/signals';
import { call, open, type Refused } from '../api/socket.ts';
import type { Recommendation as Item } from '../api/types.gen.ts';
import { Icon } from '../ui/icons.tsx';
import { Lazy } from '../ui/lazy.tsx';
import { isMinor } from '../people/report-age.tsx';
import { toTribe } from '../route.ts';
import { refusal } from '../store/outbox.ts';
import { t } from '../i18n/all.ts';
import { useAsked } from '../tribes/queries.ts';
import { Nothing, sentence } from '../tribes/common.tsx';
import { say as ofTribes } from '../tribes/strings.ts';
import { choice } from './consent.ts';
import { Found, keyOf } from './result.tsx';
import { near, Near, NearSays } from './area.tsx';
import { Top } from './header.tsx';
import { say } from './strings.ts';

export function Recommended() {
  const { on, set } = choice('recommendations');
  return (
    <section class="talk opened" aria-label={ofTribes.streams.recommended}>
      <Top at="recommended" />
      <div class="scroll">
        <div class="wall">
          <div class="stack">
            {isMinor() ? (
              <Nothing icon="shield" title={say.forAdults} />
            ) : on ? (
              <>
                <div class="seeking">
                  <div class="acts">
                    <Near />
                    <span class="grow" />
                    <button class="button little plain" onClick={() => set(false)}>
                      {say.turnOff}
                    </button>
                  </div>
                  <NearSays />
                </div>
                <List key={near.value.district} />
              </>
            ) : (
              on === false && (
                <div class="welcome choosing">
                  <i>
                    <Icon name="star" />
                  </i>
                  <h2>{say.choose}</h2>
                  {say.chooseSays.map((text) => (
                    <p key={text} class="soft">
                      {text}
                    </p>
                  ))}
                  <button class="button main" onClick={() => set(true)}>
                    {say.turnOn}
                  </button>
                </div>
              )
            )}
          </div>
        </div>
      </div>
    </section>
  );
}

function List() {
  // The consent may still be on its way when this is first asked.
  const [{ value: all }] = useAsked(
    async () => (await call('Discovery.Recommend', { district: near.value.district })).recommended ?? [],
    (event) => ['ConsentGiven', 'PersonBlocked', 'InterestsChanged'].includes(event.type),
  );
  const gone = useSignal<readonly string[]>([]);
  const dismiss = ({ what = {} }: Item) =>
    void call('Discovery.Dismiss', { conversation_id: what.conversation_id, seq: what.seq }).then(
      () => {
        gone.value = [...gone.value, keyOf(what)];
      },
      (no: Refused) => {
        refusal.value = no.passing ? t.offline : sentence(no.message);
      },
    );
  const shown = all?.filter(
    ({ what = {} }) =>
      !gone.value.includes(keyOf(what)) && !gone.value.includes(keyOf({ conversation_id: what.conversation_id })),
  );
  if (!shown) return open.value ? null : <Nothing icon="clock" title={t.offline} says={ofTribes.needsConnection} />;
  if (!shown.length)
    return (
      <Nothing icon="star" title={say.nothing} says={say.nothingSays}>
        <a class="button" href={toTribe('discover')}>
          {ofTribes.findTribes}
        </a>
      </Nothing>
    );
  return (
    <>
      <Lazy load={() => import('../catchup/ask-assistant.tsx')} what="Advise" quiet />
      {shown.map((r) => (
        <div key={keyOf(r.what!)} class="reasoned" role="group" aria-label={reasonOf(r)}>
          <p class="small">
            <Icon name={r.tag ? 'star' : 'place'} small />
            <span class="grow">{reasonOf(r)}</span>
            <button class="further" onClick={() => dismiss(r)}>
              {say.notInterested}
            </button>
          </p>
          <Found what={r.what!} />
        </div>
      ))}
    </>
  );
}

const reasonOf = ({ reason, tag = '', like = '' }: Item) =>
  reason === 'SHARED_TAG'
    ? say.sharedTag(tag, like)
    : reason === 'INTEREST'
      ? say.interest(tag)
      : reason === 'NEAR_TRIBE'
        ? say.nearTribe(like)
        : near.value.name
          ? say.nearTown(near.value.name)
          : say.nearYou;
