// The Nearby tab, and groups on the map.

import { computed, effect } from '@preact/signals';
import { NavTab } from '../../components/nav-tab.tsx';
import { loadAllStrings, withStrings } from '../../i18n/strings.ts';
import { toNearby } from '../../route.ts';
import { groupAccessRows } from '../../slots/details.ts';
import { privacyRuleUsers } from '../../slots/settings.ts';
import { screens, tabs } from '../../slots/shell.ts';
import { isEncrypted } from '../../store/encrypted.ts';
import { nearby, nearbyEnabled, reporting } from '../../store/nearby.ts';
import { isAdmin } from '../../store/permissions.ts';
import { Lazy } from '../../ui/lazy.tsx';
import { labels } from './labels.ts';
import { usersMay } from '../../store/message-limits.ts';

tabs.add(
  (currentTab) =>
    nearbyEnabled.value && (
      <NavTab
        href={toNearby}
        icon="nearby"
        title={labels.nearby}
        isCurrent={currentTab === 'nearby'}
        badge={Boolean(nearby.value?.area)}
        badgeLabel={labels.shownNearby}
      />
    ),
);

/** isDisabled is true once the server reports that Nearby is off. Its route then shows the chat list. */
const isDisabled = computed(() => Boolean(nearby.value) && !nearbyEnabled.value);

screens.add(
  (at) =>
    at.at === 'nearby' &&
    !isDisabled.value && {
      view: <Lazy load={() => withStrings(import('./nearby.tsx'))} name="Nearby" />,
      tab: 'nearby',
      layout: 'wide',
    },
);

groupAccessRows.add((dialog, group) => {
  const conversation = dialog.conversation_id!;
  const admin = isAdmin(dialog) && usersMay('change_members');
  const joinable = group.join_rule === 'OPEN';
  return (
    !isEncrypted(conversation) &&
    (joinable || (admin && nearbyEnabled.value)) && (
      <Lazy
        load={() => withStrings(import('./group-place.tsx'))}
        name="GroupPlace"
        props={{ conversation, admin, joinable }}
        quiet
      />
    )
  );
});

privacyRuleUsers.add((action) => action === 'SEE_NEARBY' && nearbyEnabled.value);

effect(() => {
  if (reporting.value)
    loadAllStrings()
      .then(() => import('./tracking.ts'))
      .catch(() => {}); // If it fails to load, the user stays visible in their last area.
});
