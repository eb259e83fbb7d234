import { t } from '../i18n/index.ts';
import { Icon } from '../ui/icons.tsx';
import { report, type ReportTarget } from '../slots/reports.ts';

/** ReportRow is the "Report" row of a profile or of a chat's details. */
export const ReportRow = ({ hasEarlier, ...target }: ReportTarget & { hasEarlier?: boolean }) => (
  <li>
    <button class="wide" onClick={() => report(target, { hasEarlier })}>
      <Icon name="flag" />
      {t.report}
    </button>
  </li>
);
