// The Tribes tab, pages, and posts that are shared in chats.

import { NavTab } from '../../components/nav-tab.tsx';
import { t } from '../../i18n/index.ts';
import { withStrings } from '../../i18n/strings.ts';
import { toLastTribe, toTribe } from '../../route.ts';
import { createItems } from '../../slots/chat-list.ts';
import { messageContents } from '../../slots/message.ts';
import { chatScreens, screens, tabs } from '../../slots/shell.ts';
import { isMuted } from '../../store/dialog.ts';
import { hasTribesTab, offers } from '../../store/features.ts';
import { hasOwnPage, openOwnPage } from '../../store/follows.ts';
import { tribes } from '../../store/state.ts';
import { unreadNotices } from '../../store/tribe-activity.ts';
import { Lazy } from '../../ui/lazy.tsx';
import { closeSheet } from '../../ui/sheet.tsx';
import { labels } from './labels.ts';
import './feature.css';

const openNewTribe = async (): Promise<void> => (await withStrings(import('./form.tsx'))).createTribe();

function openPage(): void {
  closeSheet();
  void openOwnPage();
}

tabs.add(
  (currentTab) =>
    hasTribesTab.value && (
      <NavTab
        href={currentTab === 'tribes' ? toTribe() : toLastTribe()}
        icon="tribes"
        title={labels.tribes}
        isCurrent={currentTab === 'tribes'}
        badge={tribes.value.some((d) => d.state?.unread && !isMuted(d)) || unreadNotices() > 0}
      />
    ),
);

screens.add(
  (at) =>
    at.at === 'tribes' && {
      view: <Lazy load={() => withStrings(import('./tribes.tsx'))} name="Tribes" />,
      tab: 'tribes',
      layout: 'tribes',
    },
);

chatScreens.add(
  (dialog, seq) =>
    (dialog.info?.type === 'TRIBE' || dialog.info?.page_of) && (
      <Lazy load={() => withStrings(import('./page.tsx'))} name="PageInChats" props={{ dialog, seq }} />
    ),
);

messageContents.add((dialog, { body }) => {
  const post = dialog.side !== 'ASKED' && body.content?.shared_post;
  return (
    post && (
      <div class="embed post-embed">
        <Lazy load={() => withStrings(import('./shared-post.tsx'))} name="SharedPost" props={post} quiet />
      </div>
    )
  );
});

createItems.add(
  () =>
    offers('tribes') && {
      icon: 'tribes',
      name: labels.newTribe,
      hint: labels.tribeSummary,
      act: openNewTribe,
    },
);

createItems.add(
  () =>
    hasOwnPage() && {
      icon: 'write',
      name: t.yourPage,
      hint: labels.pageSummary,
      act: openPage,
    },
);
