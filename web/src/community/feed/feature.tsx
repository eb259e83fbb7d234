// The feed, discovery and recommendations in the Tribes tab.

import { withStrings } from '../../i18n/strings.ts';
import { discoveryEnabled } from '../../store/features.ts';
import { Lazy } from '../../ui/lazy.tsx';
import { streamLinks, streamPanes } from '../tribes/slots.ts';
import { labels } from './labels.ts';

streamLinks.add(() => ({ name: 'feed', title: labels.streams.feed, icon: 'activity' }));
streamLinks.add(() => discoveryEnabled.value && { name: 'discover', title: labels.streams.discover, icon: 'search' });
streamLinks.add(
  () => discoveryEnabled.value && { name: 'recommended', title: labels.streams.recommended, icon: 'globe' },
);

streamPanes.add(([stream, part, seq]) => {
  if (stream === 'discover' && discoveryEnabled.value)
    return (
      <Lazy key={stream} load={() => withStrings(import('./discover.tsx'))} name="Discover" props={{ tag: part }} />
    );
  if (stream === 'recommended' && discoveryEnabled.value)
    return <Lazy key={stream} load={() => withStrings(import('./recommended.tsx'))} name="Recommended" />;
  return (
    <Lazy
      key={'feed'}
      load={() => withStrings(import('./feed.tsx'))}
      name="Feed"
      props={{ conversation: Number(part) || 0, seq: Number(seq) || undefined, first: !stream }}
    />
  );
});
