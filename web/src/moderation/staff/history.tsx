// The evidence and history of a case, shown as a chat.

import { useSignal } from '@preact/signals';
import type { ComponentChildren } from 'preact';
import type { CaseEntry } from '@kith/sdk/types';
import type { LoadedCase } from '../cases/api.ts';
import { CaseBubble } from '../cases/bubble.tsx';
import { CaseAttachments, EvidenceContent } from '../cases/evidence.tsx';
import { joinLabels, label } from '../cases/labels.ts';
import { strings as common } from '../cases/strings.ts';
import { t } from '../../i18n/index.ts';
import { Icon } from '../../ui/icons.tsx';
import { useShortcuts } from './keys.tsx';
import { actorName } from './case-labels.tsx';
import { outcomes } from './outcomes.ts';
import { strings } from './strings.ts';

export function CaseHistory({ case: c, entries }: LoadedCase) {
  const severe = c.severe || c.reason === 'CHILD_SAFETY' || c.reason === 'ILLEGAL'; // An appeal has only the reason.
  const revealed = useSignal(false);
  const toggle = () => {
    revealed.value = !revealed.value;
  };
  useShortcuts(severe ? [{ key: 'v', name: strings.toggleMedia, act: toggle }] : []);
  const cover = severe && !revealed.value && (
    <button class="evidence-cover" aria-keyshortcuts="v" onClick={toggle}>
      <Icon name="eye" />
      <b>{strings.reveal}</b>
      <span class="small soft">{strings.revealHint}</span>
    </button>
  );
  const isContext = (e: CaseEntry) => Number(Boolean(e.evidence!.context));
  const copies = entries.filter((e) => e.evidence).sort((a, b) => isContext(b) - isContext(a));
  return (
    <>
      {copies.length > 0 && <h2 class="day">{strings.evidence}</h2>}
      {copies.map(({ seq, author, evidence = {} }) => (
        <CaseBubble
          key={seq}
          variant={evidence.context ? 'outlined' : 'reported'}
          title={joinLabels(
            evidence.author_name ? t.importedName(evidence.author_name) : actorName(author),
            evidence.context ? strings.context : strings.reported,
            evidence.forwarded && t.forwarded,
          )}
          at={evidence.sent_at}
        >
          {evidence.unverified && (
            <p class="small evidence-warning">
              <Icon name="warn" small />
              {strings.unverified}
            </p>
          )}
          {evidence.imported && (
            <p class="small evidence-warning">
              <Icon name="warn" small />
              {evidence.imported_by ? strings.importedBy(actorName(evidence.imported_by)) : t.imported}
            </p>
          )}
          <EvidenceContent evidence={evidence} caseId={c.id!} author={author} cover={cover} />
        </CaseBubble>
      ))}
      <h2 class="day">{strings.history}</h2>
      {entries
        .filter((e) => !e.evidence)
        .map((entry) => (
          <Entry key={entry.seq} {...entry}>
            {entry.attachments && (
              <CaseAttachments
                attachments={entry.attachments}
                at={entry.at}
                author={entry.author}
                caseId={c.id!}
                cover={cover}
              />
            )}
          </Entry>
        ))}
    </>
  );
}

function Entry({
  type,
  author,
  text,
  at,
  reason,
  decision,
  staff_only,
  children,
}: CaseEntry & { children: ComponentChildren }) {
  const Details = type !== 'REJECTION' && decision && outcomes[decision.outcome!]?.Details;
  const title = joinLabels(
    actorName(author),
    !staff_only && type !== 'MESSAGE' && type !== 'REPORT' && strings.tribeModerator,
    label(strings.entries, type),
    label(common.reasons, reason),
    label(strings.outcomes, decision?.outcome),
  );
  const internal = ['NOTE', 'MOVE', 'PROPOSAL', 'REJECTION'].includes(type!);
  return (
    <CaseBubble
      title={title || strings.requester}
      text={text}
      at={at}
      outgoing={type !== 'MESSAGE' && type !== 'REPORT'}
      variant={internal ? 'internal' : undefined}
    >
      {children}
      {Details && (
        <div>
          <Details decision={decision} />
        </div>
      )}
    </CaseBubble>
  );
}
