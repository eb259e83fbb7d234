// The header shared by the feed, discovery and recommendations.

import { Icon } from '../../ui/icons.tsx';
import { toTribe } from '../../route.ts';
import { t } from '../../i18n/index.ts';
import { unreadNotices } from '../../store/tribe-activity.ts';
import { strings as ofTribes } from '../tribes/strings.ts';
import { streamLinks } from '../tribes/slots.ts';
import './feed.css';
import { labels } from './labels.ts';

/**
 * FeedHeader shows the screen's title. Phones have no sidebar, so there it shows tabs for the three
 * screens and a link to the user's tribes.
 */
export const FeedHeader = ({ at }: { at: keyof typeof labels.streams }) => (
  <header class="bar feed-header">
    <h1 class="headline grow">
      <span class="truncate">{labels.streams[at]}</span>
    </h1>
    <nav class="tabs grow" aria-label={t.whatToShow}>
      {streamLinks.all().map(({ name, title }) => (
        <a key={name} href={toTribe(name)} aria-current={name === at ? 'page' : undefined}>
          {title}
        </a>
      ))}
    </nav>
    <a class="icon to-all" href={toTribe('all')} aria-label={ofTribes.yourTribes} title={ofTribes.yourTribes}>
      <Icon name="tribes" />
      {unreadNotices() > 0 && <span class="badge dot" />}
    </a>
  </header>
);
