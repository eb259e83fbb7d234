// Locations in chats, and live location sharing.

import { t } from '../../i18n/index.ts';
import { withStrings } from '../../i18n/strings.ts';
import { attachItems } from '../../slots/chat.ts';
import { messageContents } from '../../slots/message.ts';
import { privacyRuleUsers } from '../../slots/settings.ts';
import { banners } from '../../slots/shell.ts';
import { Lazy } from '../../ui/lazy.tsx';
import { openSheet } from '../../ui/sheet.tsx';
import { ownShares } from './state.ts';

banners.add(
  () =>
    ownShares.value.live?.length && <Lazy load={() => withStrings(import('./banner.tsx'))} name="LiveBanner" quiet />,
);

attachItems.add((dialog) => ({
  icon: 'place',
  name: t.location,
  async act() {
    const { ShareLocation } = await withStrings(import('./start.tsx'));
    openSheet(() => <ShareLocation dialog={dialog} />);
  },
}));

messageContents.add(
  ({ conversation_id: conversation = 0 }, { seq, body: { content } }) =>
    (content?.location || content?.live) && (
      <div class="embed">
        <Lazy
          load={() => withStrings(import('./message.tsx'))}
          name="LocationMessage"
          props={{ content, conversation, seq }}
          quiet
        />
      </div>
    ),
);

privacyRuleUsers.add((action) => action === 'SEE_LIVE' && Boolean(ownShares.value.max_seconds));
