// Requests about the user's data.

import { withStrings } from '../../i18n/strings.ts';
import { privacyPreviewNotes } from '../../slots/settings.ts';
import { Lazy } from '../../ui/lazy.tsx';

privacyPreviewNotes.add(() => <Lazy load={() => withStrings(import('./requester.tsx'))} name="DataRights" quiet />);
