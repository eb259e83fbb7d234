import { t } from '../i18n/index.ts';
import { Icon } from '../ui/icons.tsx';
import { report } from './open.ts';
import type { ReportTarget } from './types.ts';

/** ReportRow is the "Report" row of a profile or of a chat's details. */
export const ReportRow = (target: ReportTarget) => (
  <li>
    <button class="wide" onClick={() => report(target)}>
      <Icon name="flag" />
      {t.report}
    </button>
  </li>
);
