// The setting that deletes the account after a period of inactivity.

import { Select, Rows } from '../../ui/rows.tsx';
import { userResource } from '../../store/resource.ts';
import { formatDuration, formatMonths } from '../../i18n/index.ts';
import { strings } from './strings.ts';

/** The selectable periods, as [days, months]. */
const choices = [
  [30, 1],
  [91, 3],
  [183, 6],
  [365, 12],
  [548, 18],
  [730, 24],
] as const;

interface Account {
  idle_days?: number;
  default_idle_days?: number;
}

const account = userResource<Account | undefined>({
  key: 'account',
  initial: undefined,
  events: [],
  fetcher: (call) => call('Accounts.Get', {}),
  apply: (existing, { method, request }) =>
    existing && method === 'Accounts.SetIdleDays'
      ? { ...existing, idle_days: request.days || existing.default_idle_days }
      : existing,
});

export function InactivitySetting() {
  if (!account.value) return null;
  const { idle_days: now = 0, default_idle_days: usual = 0 } = account.value;
  const usually = choices.some(([days]) => days === usual)
    ? []
    : [[usual, usual ? formatDuration(usual * 86_400) : strings.idleNever] as const];
  const among = [...choices.map(([days, n]) => [days, formatMonths(n)] as const), ...usually];
  return (
    <Rows>
      <Select
        name={strings.idle}
        hint={strings.idleDescription}
        now={now}
        among={among}
        set={(days) => void account.mutate('Accounts.SetIdleDays', { days }).catch(() => {})}
      />
    </Rows>
  );
}
