// A queue of open cases, and the navigation between them.

import { useSignal } from '@preact/signals';
import type { RefObject } from 'preact';
import { useEffect, useImperativeHandle } from 'preact/hooks';
import { call } from '../../api/socket.ts';
import type { ListCasesRequest, QueuedCase } from '@kith/sdk/types';
import { joinLabels, kindIcon, label } from '../cases/labels.ts';
import { strings as common } from '../cases/strings.ts';
import { formatDateTime, t } from '../../i18n/index.ts';
import { navigate, toStaff } from '../../route.ts';
import { usePagedQuery } from '../../store/queries.ts';
import { Icon } from '../../ui/icons.tsx';
import { rovingTabIndex } from '../../ui/keyboard.ts';
import { isClaimedByOther } from './claim.ts';
import { showShortcuts, useShortcuts } from './keys.tsx';
import { caseTitle, Deadline } from './case-labels.tsx';
import { strings } from './strings.ts';
import { usePolling, pollInterval } from '../../store/query.ts';

export interface QueueHandle {
  /** Removes a case from the list. If it is on screen, opens the next one that needs a reviewer. */
  finish(id: number): void;
  reload(): void;
}

interface Props {
  source: Pick<ListCasesRequest, 'queue' | 'tribe_id'>;
  selected: number;
  handle: RefObject<QueueHandle | null>;
}

/** The next page loads when the selection is this close to the end of the list. */
const prefetchRows = 3;

const needsReviewer = (c: QueuedCase) => !isClaimedByOther(c) && (c.state === 'OPEN' || c.needs_approval);

export function Queue({ source, selected, handle }: Props) {
  const { list, again, more } = usePagedQuery(
    (cursor) => call('Cases.List', { ...source, cursor }),
    (page) => page.cases,
    (event) =>
      event.type === 'StaffAlerted' || (event.type === 'ReportsChanged' && event.conversation === source.tribe_id),
    (c) => c.id,
  );
  usePolling(again);
  const finished = useSignal<number[]>([]); // The server updates its queues shortly after a decision.
  const cases = list?.items.filter((c) => !finished.value.includes(c.id!)) ?? [];
  const index = cases.findIndex((c) => c.id === selected);
  const open = (c?: QueuedCase) => navigate(toStaff(c?.id, source.tribe_id));
  const step = (by: number) => cases[index + by] && open(cases[index + by]);
  useShortcuts([
    { key: 'j', name: strings.nextCase, act: () => step(1) },
    { key: 'k', name: strings.previousCase, act: () => step(-1) },
    { key: '?', name: t.shortcuts.help, act: showShortcuts },
  ]);
  useImperativeHandle(handle, () => ({
    reload: again,
    finish(id) {
      finished.value = [...finished.value, id];
      setTimeout(() => {
        finished.value = finished.value.slice(1);
      }, 2 * pollInterval);
      if (id === selected) open([...cases.slice(index + 1), ...cases].find((c) => c.id !== id && needsReviewer(c)));
    },
  }));
  const cursor = list?.page.cursor;
  useEffect(() => {
    if (cursor && index >= cases.length - prefetchRows) void more();
  }, [selected, cursor]);
  useEffect(() => {
    document.querySelector('.case-queue [aria-current]')?.scrollIntoView({ block: 'nearest' });
  }, [selected]);

  if (list === undefined) return <div class="grow" />;
  if (list === null) return <NoAccess />;
  if (!cases.length && !cursor)
    return (
      <div class="empty-state grow pad">
        <Icon name="verified" />
        <h2>{strings.emptyQueue}</h2>
        <p class="small soft">{strings.emptyQueueHint}</p>
      </div>
    );
  return (
    <ul class="dialogs scroll case-queue" aria-label={strings.openCases} {...rovingTabIndex}>
      {cases.map((c) => (
        <Row key={c.id} case={c} href={toStaff(c.id, source.tribe_id)} selected={c.id === selected} />
      ))}
      {cursor && (
        <li>
          <button class="archived" data-item tabIndex={-1} onClick={more}>
            <Icon name="down" />
            {strings.showMore}
          </button>
        </li>
      )}
    </ul>
  );
}

export const NoAccess = () => (
  <div class="empty-state grow pad">
    <Icon name="lock" />
    <p class="soft">{strings.noAccess}</p>
  </div>
);

function rowStatus(c: QueuedCase, selected: boolean) {
  if (!selected && isClaimedByOther(c)) return <span class="chip">{strings.claimed}</span>;
  if (c.needs_approval) return <span class="chip warn">{strings.needsApproval}</span>;
  if (c.state === 'WAITING') return <span class="chip">{strings.waiting}</span>;
  return c.severe && <span class="chip bad">{strings.severe}</span>;
}

const Row = ({ case: c, href, selected }: { case: QueuedCase; href: string; selected: boolean }) => (
  <li>
    <a href={href} aria-current={selected ? 'true' : undefined} data-item tabIndex={-1}>
      <span class="avatar group case-icon" data-severe={c.severe}>
        <Icon name={kindIcon(c.kind)} />
      </span>
      <span class="two-line">
        <span>
          <b class="name truncate">{caseTitle(c)}</b>
          <Deadline {...c} />
        </span>
        <span>
          <span class="subtitle truncate">
            {joinLabels(
              label(common.subjects, c.subject),
              Boolean(c.reporters) && strings.reporters(c.reporters!),
              c.automated && strings.automated,
            ) || formatDateTime(c.opened_at!)}
          </span>
          {rowStatus(c, selected)}
          <span class="small faint num">#{c.id}</span>
        </span>
      </span>
    </a>
  </li>
);
