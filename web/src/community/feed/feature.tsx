// The feed, discovery and recommendations in the Tribes tab.

import { stringsOf } from '../../i18n/strings.ts';
import { discoveryEnabled } from '../../store/features.ts';
import { Lazy } from '../../ui/lazy.tsx';
import { streamLinks, streamPanes } from '../tribes/slots.ts';
import type { Strings } from './i18n/en.ts';

const strings = stringsOf<Strings>('community/feed');

streamLinks.add(() => ({ name: 'feed', title: strings.streams.feed, icon: 'activity' }));
streamLinks.add(() => discoveryEnabled.value && { name: 'discover', title: strings.streams.discover, icon: 'search' });
streamLinks.add(
  () => discoveryEnabled.value && { name: 'recommended', title: strings.streams.recommended, icon: 'globe' },
);

streamPanes.add(([stream, part, seq]) => {
  if (stream === 'discover' && discoveryEnabled.value)
    return <Lazy key={stream} load={() => import('./discover.tsx')} name="Discover" props={{ tag: part }} />;
  if (stream === 'recommended' && discoveryEnabled.value)
    return <Lazy key={stream} load={() => import('./recommended.tsx')} name="Recommended" />;
  return (
    <Lazy
      key={'feed'}
      load={() => import('./feed.tsx')}
      name="Feed"
      props={{ conversation: Number(part) || 0, seq: Number(seq) || undefined, first: !stream }}
    />
  );
});
