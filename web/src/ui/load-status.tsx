import { t } from '../i18n/index.ts';
import { unfinishedLoads } from '../store/loads.ts';

/** LoadStatus shows the progress of slow loads, and offers to retry failed ones. */
export function LoadStatus() {
  const loads = unfinishedLoads.value;
  if (!loads.some((load) => load.retry))
    return loads[0] ? <progress class="load-progress" aria-label={t.loading} /> : null;
  return (
    <span class="card undo-offer">
      {t.notLoaded}
      <button type="button" class="button little" onClick={() => loads.map((load) => load.retry?.())}>
        {t.tryAgain}
      </button>
    </span>
  );
}
