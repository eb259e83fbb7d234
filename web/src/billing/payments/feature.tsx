// The setting for saved payment details.

import { thirdPartyRows } from '../../slots/settings.ts';
import { Lazy } from '../../ui/lazy.tsx';

thirdPartyRows.add(() => <Lazy load={() => import('./saved.tsx')} name="PaymentDataSetting" quiet />);
