// The actions that a reviewer can take in a case.

import type { Case, CaseDecision, CaseDecisionOutcome, StaffMemberRole } from '@kith/sdk/types';
import type { LoadedCase } from '../cases/api.ts';
import type { useCaseAction } from '../cases/forms.tsx';
import { label } from '../cases/labels.ts';
import { t } from '../../i18n/index.ts';
import { me } from '../../store/state.ts';
import { isClaimedByOther } from './claim.ts';
import { outcomes } from './outcomes.ts';
import { strings } from './strings.ts';

/** ActionResult is 'finished' if the case has left the reviewer's queue, and undefined after an error. */
export type ActionResult = 'finished' | 'updated' | undefined;

export interface Action {
  name: string;
  key?: string;
  style?: 'main' | 'bad' | 'plain';
  outcome?: CaseDecisionOutcome;
  /** The label of the form's text field, if it has one. */
  field?: string;
  required?: boolean;
  hint?: string;
  send(run: ReturnType<typeof useCaseAction>['run'], text: string, fields: CaseDecision): Promise<ActionResult>;
}

export function availableActions({ case: c, entries, outcomes: offered }: LoadedCase, tribe?: number): Action[] {
  if (c.state === 'CLOSED') return [];
  if (isClaimedByOther(c)) return [note(c)];
  const hasRequester = entries.some((e) => e.type === 'MESSAGE');
  // The server lets the first reviewer claim the case only if the tenant waives the second reviewer.
  const canDecide = c.first_reviewer !== me.value || c.assignee === me.value;
  const actions: Action[] = [];
  if (hasRequester && !tribe) actions.push(reply(c));
  if (canDecide) actions.push(...(c.proposal ? [approve(c)] : offered.map((o) => decide(c, o, hasRequester, tribe))));
  if (c.proposal) actions.push(reject(c));
  actions.push(note(c));
  if (tribe) return [...actions, { ...move(c, 'MODERATOR', 'm', strings.escalate), hint: strings.escalateHint }];
  if (c.kind === 'SUPPORT' && !c.proposal) {
    if (c.queue !== 'MODERATOR') actions.push(move(c, 'MODERATOR', 'm', strings.moveToModeration));
    actions.push(move(c, 'PRIVACY', 'p', strings.moveToPrivacy));
  }
  if (!c.extended) actions.push(extend(c));
  return actions;
}

function statementHint(c: Case, outcome: CaseDecisionOutcome, hasRequester: boolean) {
  if (outcome === 'DISMISS') return strings.dismissHint;
  if (c.kind === 'REPORT') return strings.forReportedUser;
  if (!hasRequester) return strings.forReviewers;
  return outcome === 'ANSWER' ? strings.answerHint : strings.forRequester;
}

const needsStatement = (outcome: CaseDecisionOutcome) => outcome !== 'DISMISS' && outcome !== 'APPROVE_AD';

const decide = (c: Case, outcome: CaseDecisionOutcome, hasRequester: boolean, tribe?: number): Action => ({
  name: label(strings.outcomes, outcome) || outcome,
  key: outcomes[outcome]?.key,
  style: outcomes[outcome]?.destructive ? 'bad' : undefined,
  outcome,
  field: needsStatement(outcome) ? strings.statement : strings.optionalNote,
  required: needsStatement(outcome),
  hint: statementHint(c, outcome, hasRequester),
  async send(run, statement, fields) {
    const decision = { ...fields, outcome, statement };
    const response = await run('Cases.Decide', { case_id: c.id!, seen_seq: c.last_seq, decision });
    return response && (tribe || response.state === 'CLOSED' ? 'finished' : 'updated');
  },
});

const approve = (c: Case): Action => ({
  name: strings.approve,
  key: 'y',
  style: 'main',
  hint: strings.approveHint,
  async send(run) {
    const response = await run('Cases.Approve', { case_id: c.id!, seen_seq: c.last_seq });
    return response && (response.state === 'CLOSED' ? 'finished' : 'updated');
  },
});

const reject = (c: Case): Action => ({
  name: c.first_reviewer === me.value ? strings.withdraw : strings.reject,
  key: 'q',
  field: strings.optionalNote,
  hint: strings.forReviewers,
  send: async (run, text) =>
    (await run('Cases.Approve', { case_id: c.id!, seen_seq: c.last_seq, reject: true, text })) && 'updated',
});

const reply = (c: Case): Action => ({
  name: t.reply,
  key: 'w',
  field: t.message,
  required: true,
  hint: strings.replyHint,
  send: async (run, text) => (await run('Cases.Reply', { case_id: c.id!, text })) && 'updated',
});

const note = (c: Case): Action => ({
  name: strings.addNote,
  key: 'n',
  style: 'plain',
  field: strings.entries.NOTE,
  required: true,
  hint: strings.forReviewers,
  send: async (run, text) => (await run('Cases.Reply', { case_id: c.id!, text, note: true })) && 'updated',
});

const move = (c: Case, queue: StaffMemberRole, key: string, name: string): Action => ({
  name,
  key,
  style: 'plain',
  field: strings.optionalNote,
  hint: strings.forReviewers,
  send: async (run, text) => (await run('Cases.Move', { case_id: c.id!, queue, text })) && 'finished',
});

const extend = (c: Case): Action => ({
  name: strings.extend,
  key: 'z',
  style: 'plain',
  field: strings.statement,
  required: true,
  hint: strings.extendHint,
  send: async (run, text) => (await run('Cases.Extend', { case_id: c.id!, text })) && 'updated',
});
