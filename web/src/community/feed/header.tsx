// The header shared by the feed, discovery and recommendations.

import { Icon } from '../../ui/icons.tsx';
import { toTribe } from '../../route.ts';
import { t } from '../../i18n/index.ts';
import { unreadNotices } from '../../store/tribe-activity.ts';
import { offeredStreams, type Stream } from '../tribes/tribes.tsx';
import { strings as ofTribes } from '../tribes/strings.ts';
import './feed.css';

/**
 * FeedHeader shows the screen's title. Phones have no sidebar, so there it shows tabs for the three
 * screens and a link to the user's tribes.
 */
export const FeedHeader = ({ at }: { at: Stream }) => (
  <header class="bar feed-header">
    <h1 class="headline grow">
      <span class="truncate">{ofTribes.streams[at]}</span>
    </h1>
    <nav class="tabs grow" aria-label={t.whatToShow}>
      {offeredStreams().map((to) => (
        <a key={to} href={toTribe(to)} aria-current={to === at ? 'page' : undefined}>
          {ofTribes.streams[to]}
        </a>
      ))}
    </nav>
    <a class="icon to-all" href={toTribe('all')} aria-label={ofTribes.yourTribes} title={ofTribes.yourTribes}>
      <Icon name="tribes" />
      {unreadNotices() > 0 && <span class="badge dot" />}
    </a>
  </header>
);
