// Terms, consents and warnings about data exports.

import { requiredSteps } from '../../slots/account.ts';
import { crossBorderSheets } from '../../slots/cross-border.ts';
import { Lazy } from '../../ui/lazy.tsx';
import './export-state.ts';

requiredSteps.add(() => <Lazy load={() => import('./onboarding.tsx')} name="RequiredSteps" />);

crossBorderSheets.add(async () => (await import('./cross-border-sheet.tsx')).openCrossBorderSheet());
