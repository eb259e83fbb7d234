// The button that opens pending requests. It sits in the list header, so that a new request does not shift
// the list.

import { formatNumber, t } from '../i18n/index.ts';

export const RequestsButton = ({ n, show }: { n: number; show: () => void }) =>
  n > 0 && (
    <button class="button little" onClick={show}>
      {t.requests}
      <span class="soft">{formatNumber(n)}</span>
    </button>
  );
