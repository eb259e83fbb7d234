// What waits for the person's decision. It stands in the header of a list, so that nothing in the
// list moves when a request arrives.

import { formatNumber, t } from '../i18n/index.ts';

export const RequestsButton = ({ n, show }: { n: number; show: () => void }) =>
  n > 0 && (
    <button class="button little" onClick={show}>
      {t.requests}
      <span class="soft">{formatNumber(n)}</span>
    </button>
  );
