// Tells the user about a sanction on their account.

import { withStrings } from '../../i18n/strings.ts';
import { limitedNotices } from '../../slots/chat.ts';
import { banners } from '../../slots/shell.ts';
import { ownSanctions } from '../../store/sanctions.ts';
import { Lazy } from '../../ui/lazy.tsx';

const loadNotice = () => withStrings(import('./notice.tsx'));

banners.add(() => ownSanctions.value[0] && <Lazy load={loadNotice} name="SanctionNotice" quiet />);

limitedNotices.add(() => <Lazy load={loadNotice} name="LimitedFooter" quiet />);
