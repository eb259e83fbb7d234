// Requests about the user's data.

import { privacyPreviewNotes } from '../../slots/settings.ts';
import { Lazy } from '../../ui/lazy.tsx';

privacyPreviewNotes.add(() => <Lazy load={() => import('./requester.tsx')} name="DataRights" quiet />);
