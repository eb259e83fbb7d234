// Renders location and live location messages, and the sheet that lists all live locations in a chat.

import type { Content, LivePoint } from '@kith/sdk/types';
import { connected } from '../../api/socket.ts';
import { PersonAvatar } from '../../ui/avatar.tsx';
import { distanceMetres } from '../../ui/geo.ts';
import { formatDistance } from '../map/distance.ts';
import { tiles } from '../map/tiles.ts';
import { PointMap } from '../map/view.tsx';
import { isEncrypted } from '../../store/encrypted.ts';
import { Icon } from '../../ui/icons.tsx';
import { truncate } from '../../components/text/preview.ts';
import { Select, Rows } from '../../ui/rows.tsx';
import { openSheet, Sheet } from '../../ui/sheet.tsx';
import { me, nameOf, person } from '../../store/state.ts';
import { formatTime, t } from '../../i18n/index.ts';
import './location.css';
import { LiveMap } from './map.tsx';
import { ownShares } from './state.ts';
import { isRough, formatPoint, mapZoomFor, zoomFor } from './points.ts';
import { alertRadius, setAlertRadius, stop, stopping } from './sender.ts';
import { isStale, shares, useShare, type Share } from './shares.ts';
import { Alert } from './banner.tsx';
import { formatTimeAgo, formatTimeLeft, strings } from './strings.ts';

export function LocationMessage({
  content: { location },
  conversation,
  seq,
}: {
  content: Content;
  conversation: number;
  seq: number;
}) {
  if (!location) return <LiveLocation conversation={conversation} seq={seq} />;
  const hasMap = tiles.value && !isEncrypted(conversation); // Loading tiles would reveal the place.
  const name = truncate(location.name) || t.location;
  const map = { point: location, label: strings.mapOf(name), zoom: mapZoomFor(location) };
  const details = () => (
    <div class="spot">
      <Icon name="place" />
      <span class="grow">
        <b dir="auto">{name}</b>
        <MapLink point={location} />
      </span>
    </div>
  );
  const enlarge = () =>
    openSheet(() => (
      <Sheet title={t.location}>
        <div class="pad scroll everybody">
          <div class="map-box">
            <PointMap {...map} />
          </div>
          {details()}
        </div>
      </Sheet>
    ));
  return (
    <>
      {hasMap && (
        <div class="map-preview">
          <button aria-haspopup="dialog" aria-label={strings.enlargeMap} onClick={enlarge} />
          <PointMap {...map} still />
        </div>
      )}
      {details()}
    </>
  );
}

/**
 * MapLink shows a point's coordinates and links to it on OpenStreetMap. Opening the link reveals the point
 * to a third party, so the label names the site and nothing is preloaded.
 */
const MapLink = ({ point }: { point: LivePoint }) => (
  <>
    <span class="small soft">
      <bdi>{formatPoint(point)}</bdi>
    </span>
    {isRough(point) && <span class="small">{strings.offBy(formatDistance(point.accuracy_m! / 1000, 2))}</span>}
    <a
      class="small"
      target="_blank"
      rel="noopener noreferrer"
      href={`https://www.openstreetmap.org/?mlat=${point.latitude ?? 0}&mlon=${point.longitude ?? 0}&zoom=${zoomFor(point)}`}
    >
      {strings.openMap}
    </a>
  </>
);

const whose = (share: Share) => (share.user_id === me.value ? t.you_ : nameOf(person(share.user_id!)));
const freshness = (share: Share) =>
  !share.point ? (
    strings.noPoint
  ) : isStale(share) ? (
    <span class="stale">{strings.lastUpdated(formatTimeAgo(share.at!))}</span>
  ) : (
    strings.updated(formatTime(share.at!))
  );

function LiveLocation({ conversation, seq }: { conversation: number; seq: number }) {
  const share = useShare(conversation, seq);
  const state = share
    ? stopping(conversation, seq)
      ? strings.stopping
      : formatTimeLeft(share.until!)
    : share === null
      ? strings.ended
      : !connected.value && strings.offline;
  return (
    <>
      {share && (
        <div class="map-preview">
          <button
            aria-label={strings.showAll}
            aria-haspopup="dialog"
            onClick={() => openSheet(() => <AllShares conversation={conversation} />)}
          />
          {share.point ? (
            <LiveMap still list={[share]} label={strings.mapOf(whose(share))} />
          ) : (
            <span class="map-frame small soft">{strings.noPoint}</span>
          )}
        </div>
      )}
      <div class={share ? 'spot' : 'spot past'}>
        <Icon name="activity" />
        <span class="grow">
          <b>{t.liveLocation}</b>
          <span class="small soft">{state}</span>
          {share?.point && <span class="small soft">{freshness(share)}</span>}
        </span>
        {share?.user_id === me.value && !stopping(conversation, seq) && (
          <button class="button little" onClick={() => stop(conversation, seq)}>
            {strings.stop}
          </button>
        )}
      </div>
    </>
  );
}

/** nearChoices are the radius options for a proximity alert, in meters. */
const nearChoices = [100, 500, 1000, 5000];

function AllShares({ conversation }: { conversation: number }) {
  const { list } = shares(conversation).value;
  const placed = list.filter((s) => s.point);
  const mine = list.find((s) => s.user_id === me.value);
  const sent = ownShares.value.live?.find((i) => i.conversation_id === conversation && i.here);
  return (
    <Sheet title={t.liveLocation}>
      <div class="pad scroll everybody" tabIndex={0}>
        {placed.length > 0 && (
          <div class="map-box">
            <LiveMap list={placed} label={strings.mapOf(placed.map(whose).join(', '))} />
          </div>
        )}
        <Alert inside={conversation} />
        {list.length === 0 && <p class="soft">{strings.nobody}</p>}
        <ul>
          {list.map((share) => (
            <li key={share.seq} class="spot">
              <PersonAvatar id={share.user_id!} size={38} />
              <span class="grow">
                <b dir="auto">
                  {whose(share)}
                  {share !== mine &&
                    share.point &&
                    mine?.point &&
                    ` · ${formatDistance(distanceMetres(mine.point, share.point) / 1000, 2)}`}
                </b>
                <span class="small soft">
                  {formatTimeLeft(share.until!)} · {freshness(share)}
                </span>
                {share.point && <MapLink point={share.point} />}
              </span>
              {share === mine && !stopping(conversation, share.seq) && (
                <button class="button little" onClick={() => stop(conversation, share.seq)}>
                  {strings.stop}
                </button>
              )}
            </li>
          ))}
        </ul>
        {mine && sent ? (
          <Rows>
            <Select
              name={strings.tellNear}
              hint={strings.tellNearDescription}
              now={alertRadius(sent)}
              set={(m) => setAlertRadius(sent, m)}
              among={[[0, strings.never], ...nearChoices.map((m) => [m, formatDistance(m / 1000)] as const)]}
            />
          </Rows>
        ) : (
          !mine && list.length > 0 && <p class="small soft">{strings.shareForDistances}</p>
        )}
      </div>
    </Sheet>
  );
}
