// The chat with the operator's announcements.

import { withStrings } from '../../i18n/strings.ts';
import { composerReplacements } from '../../slots/chat.ts';
import { detailsPages } from '../../slots/details.ts';
import { notificationSections } from '../../slots/settings.ts';
import { isService } from '../../store/dialog.ts';
import { may } from '../../store/permissions.ts';
import { Lazy } from '../../ui/lazy.tsx';

const loadChat = () => withStrings(import('./chat.tsx'));

composerReplacements.add(
  (dialog) =>
    isService(dialog) && !may(dialog, 'send') && <Lazy load={loadChat} name="ServiceFooter" props={{ dialog }} quiet />,
);

detailsPages.add((dialog) => isService(dialog) && <Lazy load={loadChat} name="ServiceDetails" props={{ dialog }} />);

notificationSections.add(() => (
  <Lazy load={() => withStrings(import('./switches.tsx'))} name="ServiceSwitches" quiet />
));
