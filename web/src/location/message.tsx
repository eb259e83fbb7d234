// A location and a live location in a chat, and everybody who shares one there.

import type { Content, LivePoint } from '../api/types.gen.ts';
import { open } from '../api/socket.ts';
import { PersonFace } from '../ui/avatar.tsx';
import { metres } from '../ui/geo.ts';
import { distance } from '../ui/map.tsx';
import { Icon } from '../ui/icons.tsx';
import { label } from '../messages/preview.ts';
import { Choice, Rows } from '../ui/rows.tsx';
import { openSheet, Sheet } from '../ui/sheet.tsx';
import { me, nameOf, person } from '../store/state.ts';
import { clock, t } from '../i18n/all.ts';
import './location.css';
import { LiveMap } from './map.tsx';
import { own } from './state.ts';
import { isRough, written, zoomFor } from './points.ts';
import { nearOf, setNear, stop, stopping } from './sender.ts';
import { isStale, shares, useShare, type Share } from './shares.ts';
import { Alert } from './banner.tsx';
import { ago, left, say } from './strings.ts';

export function Located({
  content: { location },
  conversation,
  seq,
}: {
  content: Content;
  conversation: number;
  seq: number;
}) {
  if (!location) return <Live conversation={conversation} seq={seq} />;
  return (
    <div class="spot">
      <Icon name="place" />
      <span class="grow">
        <b dir="auto">{label(location.name) || t.location}</b>
        <Where point={location} />
      </span>
    </div>
  );
}

/** Where leads to another site, which gets the point: so it says which one, and nothing is loaded before a press. */
const Where = ({ point }: { point: LivePoint }) => (
  <>
    <span class="small soft">
      <bdi>{written(point)}</bdi>
    </span>
    {isRough(point) && <span class="small">{say.offBy(distance(point.accuracy_m! / 1000, 2))}</span>}
    <a
      class="small"
      target="_blank"
      rel="noopener noreferrer"
      href={`https://www.openstreetmap.org/?mlat=${point.latitude ?? 0}&mlon=${point.longitude ?? 0}&zoom=${zoomFor(point)}`}
    >
      {say.openMap}
    </a>
  </>
);

const whose = (share: Share) => (share.user_id === me.value ? t.you_ : nameOf(person(share.user_id!)));
const freshness = (share: Share) =>
  !share.point ? (
    say.noPoint
  ) : isStale(share) ? (
    <span class="stale">{say.lastUpdated(ago(share.at!))}</span>
  ) : (
    say.updated(clock(share.at!))
  );

function Live({ conversation, seq }: { conversation: number; seq: number }) {
  const share = useShare(conversation, seq);
  const state = share
    ? stopping(conversation, seq)
      ? say.stopping
      : left(share.until!)
    : share === null
      ? say.ended
      : !open.value && say.offline;
  return (
    <>
      {share && (
        <button
          class="glimpse"
          aria-haspopup="dialog"
          onClick={() => openSheet(() => <Everybody conversation={conversation} />)}
        >
          {share.point ? (
            <LiveMap list={[share]} label={say.mapOf(whose(share))} />
          ) : (
            <span class="ground small soft">{say.noPoint}</span>
          )}
          <span class="sr">{say.showAll}</span>
        </button>
      )}
      <div class={share ? 'spot' : 'spot past'}>
        <Icon name="pulse" />
        <span class="grow">
          <b>{t.liveLocation}</b>
          <span class="small soft">{state}</span>
          {share?.point && <span class="small soft">{freshness(share)}</span>}
        </span>
        {share?.user_id === me.value && !stopping(conversation, seq) && (
          <button class="button little" onClick={() => stop(conversation, seq)}>
            {say.stop}
          </button>
        )}
      </div>
    </>
  );
}

/** nearChoices are the distances for an alert, in m. */
const nearChoices = [100, 500, 1000, 5000];

function Everybody({ conversation }: { conversation: number }) {
  const { list } = shares(conversation).value;
  const placed = list.filter((s) => s.point);
  const mine = list.find((s) => s.user_id === me.value);
  const sent = own.value.live?.find((i) => i.conversation_id === conversation && i.here);
  return (
    <Sheet title={t.liveLocation}>
      <div class="pad scroll everybody" tabIndex={0}>
        {placed.length > 0 && <LiveMap list={placed} label={say.mapOf(placed.map(whose).join(', '))} />}
        <Alert inside={conversation} />
        {list.length === 0 && <p class="soft">{say.nobody}</p>}
        <ul>
          {list.map((share) => (
            <li key={share.seq} class="spot">
              <PersonFace id={share.user_id!} size={38} />
              <span class="grow">
                <b dir="auto">
                  {whose(share)}
                  {share !== mine &&
                    share.point &&
                    mine?.point &&
                    ` · ${distance(metres(mine.point, share.point) / 1000, 2)}`}
                </b>
                <span class="small soft">
                  {left(share.until!)} · {freshness(share)}
                </span>
                {share.point && <Where point={share.point} />}
              </span>
              {share === mine && !stopping(conversation, share.seq) && (
                <button class="button little" onClick={() => stop(conversation, share.seq)}>
                  {say.stop}
                </button>
              )}
            </li>
          ))}
        </ul>
        {mine && sent ? (
          <Rows>
            <Choice
              name={say.tellNear}
              hint={say.tellNearSays}
              now={nearOf(sent)}
              set={(m) => setNear(sent, m)}
              among={[[0, say.never], ...nearChoices.map((m) => [m, distance(m / 1000)] as const)]}
            />
          </Rows>
        ) : (
          !mine && list.length > 0 && <p class="small soft">{say.shareForDistances}</p>
        )}
      </div>
    </Sheet>
  );
}
