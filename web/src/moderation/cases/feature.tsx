// Reports.

import { t } from '../../i18n/index.ts';
import { withStrings } from '../../i18n/strings.ts';
import { messageMenuItems } from '../../slots/message.ts';
import { reportMessage, reportSheets } from '../../slots/reports.ts';
import { isService } from '../../store/dialog.ts';
import { me } from '../../store/state.ts';

reportSheets.add(async (target, options) => (await withStrings(import('./report.tsx'))).showReport(target, options));

messageMenuItems.safety.add(
  (dialog, message) =>
    message.by !== me.value &&
    !isService(dialog) &&
    (message.by || dialog.info?.role !== 'OWNER') && {
      icon: 'flag',
      name: t.report,
      act: () => reportMessage(dialog, message),
    },
);
