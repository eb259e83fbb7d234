// A case as its reviewer sees it.

import { useEffect, useLayoutEffect, useRef } from 'preact/hooks';
import { call, type KithError } from '../../api/socket.ts';
import type { Case } from '@kith/sdk/types';
import type { LoadedCase } from '../cases/api.ts';
import { formatCaseTime, joinLabels, label } from '../cases/labels.ts';
import { strings as common } from '../cases/strings.ts';
import { formatFutureTime, t } from '../../i18n/index.ts';
import { toChat, toStaff, toTribe } from '../../route.ts';
import { dialog, me } from '../../store/state.ts';
import { PersonAvatar } from '../../ui/avatar.tsx';
import { Icon } from '../../ui/icons.tsx';
import { menuPosition, openMenu } from '../../ui/menu.tsx';
import { openPerson } from '../../slots/people.ts';
import { ActionBar } from './action-bar.tsx';
import { availableActions } from './actions.ts';
import { isClaimedByOther, useClaimedCase } from './claim.ts';
import { CaseHistory } from './history.tsx';
import { actorName, caseTitle } from './case-labels.tsx';
import { panels } from './panels.ts';
import { strings } from './strings.ts';

interface Props {
  id: number;
  tribe?: number;
  /** Called when the case has loaded, and whenever its history grows. */
  onChange: (c: Case) => void;
  /** Called when the reviewer's action has taken the case out of the queue. */
  onFinish: () => void;
}

export function CaseView({ id, tribe, onChange, onFinish }: Props) {
  const { loaded, error, reload, claim } = useClaimedCase(id);
  const c = loaded?.case;
  const log = useRef<HTMLDivElement>(null);
  const focusLog = () => log.current?.focus();
  useLayoutEffect(() => {
    if (c) focusLog();
  }, [Boolean(c)]);
  const firstSeq = useRef<number>(undefined);
  firstSeq.current ??= c?.last_seq;
  useEffect(() => {
    if (!c) return;
    onChange(c);
    // A report opens at its evidence. Otherwise, the latest entry matters most.
    if (c.kind !== 'REPORT' || c.proposal || c.last_seq !== firstSeq.current)
      log.current?.scrollTo(0, log.current.scrollHeight);
  }, [c?.last_seq]);
  return (
    <section class="main-pane case-view" aria-label={strings.case}>
      <header class="bar">
        <a class="icon up" href={toStaff('', tribe)} aria-label={t.back}>
          <Icon name="back" />
        </a>
        {c && <Title case={c} tribe={tribe} />}
      </header>
      {loaded ? (
        <>
          <Facts case={loaded.case} tribe={tribe} />
          <div class="scroll" role="log" aria-label={caseTitle(loaded.case)} tabIndex={0} ref={log}>
            <div class="log">
              <CaseHistory {...loaded} />
              <div class="case-panels">
                {panels.map((Panel, i) => (
                  <Panel key={i} {...loaded} reload={reload} />
                ))}
              </div>
            </div>
          </div>
          <Notice text={noticeText(loaded, tribe)} />
          <ActionBar
            key={loaded.case.decision_seq} // Another decision or proposal closes the open form.
            case={loaded.case}
            actions={availableActions(loaded, tribe)}
            onOpen={() => !tribe && !loaded.case.assignee && claim()}
            onClose={focusLog}
            onResult={(result) => (result === 'finished' ? onFinish() : void reload())}
          />
        </>
      ) : (
        error && <Unavailable error={error} />
      )}
    </section>
  );
}

const Title = ({ case: c, tribe }: { case: Case; tribe?: number }) => (
  <>
    {c.about && (
      <button aria-label={t.profileOf(actorName(c.about))} onClick={() => openPerson(c.about!)}>
        <PersonAvatar id={c.about} size={38} />
      </button>
    )}
    <div class="grow">
      <h1 class="headline truncate">{joinLabels(caseTitle(c), label(common.subjects, c.subject?.type))}</h1>
      <p class="small soft truncate">
        {joinLabels(c.about_erased ? t.deletedAccount : actorName(c.about), `#${c.id}`)}
      </p>
    </div>
    {tribe && c.about && (
      <button
        class="icon"
        aria-label={t.whatToDoWith(actorName(c.about))}
        onClick={(e) => memberMenu(e, tribe, c.about!)}
      >
        <Icon name="more" />
      </button>
    )}
  </>
);

/** memberMenu lets a tribe's moderator restrict or ban the reported member. */
async function memberMenu(event: Event, conversation_id: number, user: string) {
  const position = menuPosition(event);
  const [{ sanctions }, tribe] = await Promise.all([
    import('../../community/tribes/actions.tsx'),
    call('Tribes.Get', { conversation_id }).catch(() => undefined),
  ]);
  openMenu(position, t.whatToDoWith(actorName(user)), [
    { icon: 'people', name: t.profile, act: () => openPerson(user) },
    ...sanctions(conversation_id, user, tribe?.rights ?? [], true),
  ]);
}

/** originalUrl links to the reported item if it is in one of the reviewer's own conversations. */
function originalUrl({ subject: { type, conversation_id = 0, seq } = {} }: Case) {
  if (!seq || !dialog(conversation_id)) return;
  return type === 'MESSAGE' ? toChat(conversation_id, seq) : toTribe(conversation_id, seq);
}

const Facts = ({ case: c, tribe }: { case: Case; tribe?: number }) => (
  <p class="case-facts">
    {c.severe && <span class="chip bad">{strings.severe}</span>}
    {c.state !== 'CLOSED' && (
      <span class={c.alert === 'OVERDUE' ? 'chip bad' : c.alert ? 'chip warn' : 'chip'}>
        <Icon name="clock" small />
        {strings.due(formatCaseTime(c.due_at!))}
      </span>
    )}
    {c.reporters && <span class="chip">{strings.reporters(c.reporters)}</span>}
    {c.automated && <span class="chip">{strings.automated}</span>}
    {c.state === 'WAITING' && !c.proposal && <span class="chip">{strings.waiting}</span>}
    {c.parent_id && !tribe && (
      <a class="chip on" href={toStaff(c.parent_id)}>
        {strings.originalCase}
      </a>
    )}
    {originalUrl(c) && (
      <a class="chip on" href={originalUrl(c)}>
        {strings.showOriginal}
      </a>
    )}
  </p>
);

/** noticeText explains what other reviewers have done or must do. */
function noticeText({ case: c, entries }: LoadedCase, tribe?: number) {
  if (c.state === 'CLOSED') {
    const author = entries.findLast((e) => e.type === 'DECISION')?.author;
    return author && author !== me.value ? strings.decidedBy(actorName(author)) : strings.closed;
  }
  if (isClaimedByOther(c)) return strings.claimedBy(actorName(c.assignee), formatFutureTime(c.claimed_until!));
  if (c.first_reviewer === me.value && c.assignee !== me.value) return strings.needsSecondReviewer;
  if (c.proposal) return strings.proposedBy(actorName(c.first_reviewer), label(strings.outcomes, c.proposal.outcome));
  return tribe && c.queue ? strings.alsoWithStaff : '';
}

const Notice = ({ text }: { text: string }) => (
  <div role="status">
    {text && (
      <p class="banner">
        <Icon name="people" small />
        {text}
      </p>
    )}
  </div>
);

const Unavailable = ({ error }: { error: KithError }) => (
  <div class="empty-state grow pad" role="status">
    <Icon name={error.reason === 'case_closed' ? 'verified' : 'warn'} />
    <p class="soft form-error">{error.reason === 'case_closed' ? strings.closed : error.message}</p>
  </div>
);
