// The setting for saved payment details.

import { withStrings } from '../../i18n/strings.ts';
import { thirdPartyRows } from '../../slots/settings.ts';
import { Lazy } from '../../ui/lazy.tsx';

thirdPartyRows.add(() => <Lazy load={() => withStrings(import('./saved.tsx'))} name="PaymentDataSetting" quiet />);
