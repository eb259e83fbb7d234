// The staff area: a queue beside the selected case or section. Phones show one pane at a time. A tribe's
// moderators use the same screen for their tribe's queue.

import { signal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import type { StaffMemberRole } from '@kith/sdk/types';
import { SecondFactorRequired } from '../audit/team.tsx';
import { staffRoles } from '../../store/staff-roles.ts';
import { t } from '../../i18n/index.ts';
import { navigate, toStaff, toTribe } from '../../route.ts';
import { dialog } from '../../store/state.ts';
import { activity } from '../../store/tribe-activity.ts';
import { Icon } from '../../ui/icons.tsx';
import { moveFocus } from '../../ui/keyboard.ts';
import { CaseView } from './case-view.tsx';
import { showShortcuts } from './keys.tsx';
import { NoAccess, Queue, type QueueHandle } from './queue.tsx';
import { sections } from './sections.ts';
import type { Section } from '../cases/types.ts';
import { strings } from './strings.ts';
import './staff.css';
import { labels } from './labels.ts';

const allQueues = ['MODERATOR', 'SUPPORT', 'PRIVACY'] as const;
const chosenQueue = signal<StaffMemberRole | undefined>(undefined);

/** `page` is a case ID, the key of a section, or empty. */
export function StaffArea({ page, tribe }: { page: string; tribe?: number }) {
  useEffect(staffRoles.refresh, []);
  const roles = tribe ? [] : staffRoles.value;
  const queues = allQueues.filter((q) => roles.includes(q));
  const queue = queues.find((q) => q === chosenQueue.value) ?? queues[0];
  const menu = Object.entries(sections).filter(([, s]) => s.roles.some((role) => roles.includes(role)));
  const section = menu.find(([key]) => key === page)?.[1];
  const caseId = Number(page) || 0;
  const hasQueue = Boolean(tribe || queue);
  const list = useRef<QueueHandle>(null);
  useEffect(() => {
    if (page && !caseId && !section && roles.length) location.replace(toStaff());
  }, [page, section, roles.length]);
  return (
    <>
      <section class="side" aria-label={tribe ? strings.reports : labels.staff}>
        <header class="bar">
          {tribe ? <TribeTitle tribe={tribe} /> : <h1 class="grow">{labels.staff}</h1>}
          {hasQueue && (
            <button class="icon keyboard-only" aria-label={t.settingsPages.keys} onClick={showShortcuts}>
              <Icon name="keyboard" />
            </button>
          )}
        </header>
        {queue && (
          <div class="tabs" role="group" aria-label={strings.queuesLabel}>
            {queues.map((q) => (
              <button
                key={q}
                aria-pressed={q === queue}
                onClick={() => {
                  chosenQueue.value = q;
                  list.current?.reload();
                  navigate(toStaff());
                }}
              >
                {strings.queues[q]}
              </button>
            ))}
          </div>
        )}
        {hasQueue && <Queue key={tribe ?? queue} source={{ queue, tribe_id: tribe }} selected={caseId} handle={list} />}
        {!tribe && !roles.length && <NoAccess />}
        {roles.includes('LOCKED') && <SecondFactorRequired />}
        {menu.length > 0 && (
          <nav class="menu staff-menu" aria-label={strings.tools} onKeyDown={moveFocus}>
            {menu.map(([key, { icon, title }]) => (
              <a key={key} href={toStaff(key)} aria-current={key === page ? 'page' : undefined} data-item>
                <Icon name={icon} />
                <span class="truncate">{title()}</span>
              </a>
            ))}
          </nav>
        )}
      </section>
      {caseId ? (
        <CaseView
          key={caseId}
          id={caseId}
          tribe={tribe}
          onChange={(c) => {
            chosenQueue.value = c.queue;
            list.current?.reload();
          }}
          onFinish={() => list.current?.finish(caseId)}
        />
      ) : section ? (
        <SectionPage key={page} {...section} />
      ) : (
        <section class="main-pane empty">
          {hasQueue && (
            <div class="empty-state grow">
              <Icon name="staff" />
              <h2>{strings.selectCase}</h2>
              <p class="small soft">{strings.selectCaseHint}</p>
            </div>
          )}
        </section>
      )}
    </>
  );
}

/** TribeTitle also marks the tribe's notice as seen, so that the next report triggers a new notification. */
function TribeTitle({ tribe }: { tribe: number }) {
  const unread = activity.value.some((n) => n.unread && n.conversation_id === tribe && n.why === 'REPORTED');
  useEffect(() => {
    if (unread) activity.mutate('Notices.MarkSeen', { conversation_id: tribe }).catch(() => {});
  }, [unread]);
  return (
    <>
      <a class="icon back" href={toTribe(tribe)} aria-label={strings.backToTribe}>
        <Icon name="back" />
      </a>
      <div class="grow">
        <h1>{strings.reports}</h1>
        <p class="small soft truncate">{dialog(tribe)?.info?.name}</p>
      </div>
    </>
  );
}

const SectionPage = ({ title, Page }: Section) => (
  <div class="page scroll staff-page">
    <div class="sheet">
      <h1>
        <a class="icon up" href={toStaff()} aria-label={t.back}>
          <Icon name="back" />
        </a>
        {title()}
      </h1>
      <Page />
    </div>
  </div>
);
