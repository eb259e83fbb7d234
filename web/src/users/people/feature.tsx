// The People tab, profiles and blocking.

import { NavTab } from '../../components/nav-tab.tsx';
import { t } from '../../i18n/index.ts';
import { toPerson } from '../../route.ts';
import { chatMenuItems } from '../../slots/chat-list.ts';
import { blockConfirmations, personSheets } from '../../slots/people.ts';
import { privacyRuleSheets } from '../../slots/settings.ts';
import { screens, tabs } from '../../slots/shell.ts';
import { isAssistant } from '../../store/dialog.ts';
import { followRequests } from '../../store/follows.ts';
import { lastError } from '../../store/outbox.ts';
import { incomingFriendRequests } from '../../store/pending-friends.ts';
import { unreadPersonNotices } from '../../store/person-notices.ts';
import { person } from '../../store/state.ts';
import { Lazy } from '../../ui/lazy.tsx';
import { openSheet } from '../../ui/sheet.tsx';

const loadActions = () => import('./actions.tsx');

tabs.add((currentTab) => (
  <NavTab
    href={toPerson()}
    icon="people"
    title={t.people}
    isCurrent={currentTab === 'people'}
    badge={incomingFriendRequests().length + followRequests.value.length + unreadPersonNotices.value}
    badgeLabel={unreadPersonNotices.value ? t.unreadWord : t.requests}
  />
));

screens.add(
  (at) =>
    at.at === 'people' && {
      view: <Lazy load={() => import('./people.tsx')} name="People" />,
      tab: 'people',
    },
);

personSheets.add((id) =>
  import('./person.tsx').then(
    ({ Person }) => openSheet(() => <Person id={id} />),
    () => {
      lastError.value = t.notLoaded;
    },
  ),
);

blockConfirmations.add(async (user) => (await loadActions()).confirmBlock(user));

chatMenuItems.safety.add(({ peer, side }) => {
  if (!peer || person(peer).gone || isAssistant(peer)) return false;
  const isBlocked = side === 'CLOSED' || Boolean(person(peer).blocked); // Secret chats have no side.
  return {
    icon: 'block',
    name: isBlocked ? t.unblock : t.block,
    bad: !isBlocked,
    act: async () => (await loadActions())[isBlocked ? 'unblock' : 'confirmBlock'](peer),
  };
});

privacyRuleSheets.add(async (action) => openSheet((await import('./rule.tsx')).ruleSheet(action)));
