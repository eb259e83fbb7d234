// Sponsored messages in public channels.

import { withStrings } from '../../i18n/strings.ts';
import { lastRows } from '../../slots/chat.ts';
import { channelSettings } from '../../slots/details.ts';
import { Lazy } from '../../ui/lazy.tsx';

lastRows.add(
  ({ conversation_id: conversation = 0, info }) =>
    info?.type === 'CHANNEL' &&
    info.username && (
      <Lazy load={() => withStrings(import('./message.tsx'))} name="SponsoredSlot" props={{ conversation }} quiet />
    ),
);

channelSettings.add((conversation_id) => (
  <Lazy load={() => withStrings(import('./topic.tsx'))} name="ChannelTopicSettings" props={{ conversation_id }} quiet />
));
