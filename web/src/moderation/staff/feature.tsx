// The queues of staff and of a tribe's moderators.

import { withStrings } from '../../i18n/strings.ts';
import { toStaff } from '../../route.ts';
import { settingsLinks } from '../../slots/settings.ts';
import { screens } from '../../slots/shell.ts';
import { Icon } from '../../ui/icons.tsx';
import { Lazy, lazyModule } from '../../ui/lazy.tsx';
import { labels } from './labels.ts';

const rolesModule = lazyModule(() => import('../../store/staff-roles.ts'));

screens.add(
  (at) =>
    at.at === 'staff' && {
      view: <Lazy load={() => withStrings(import('./area.tsx'))} name="StaffArea" props={at} />,
      tab: at.tribe ? 'tribes' : 'settings',
    },
);

settingsLinks.add(
  () =>
    rolesModule()?.staffRoles.value.length && (
      <a href={toStaff()} data-item>
        <Icon name="staff" />
        {labels.staff}
      </a>
    ),
);
