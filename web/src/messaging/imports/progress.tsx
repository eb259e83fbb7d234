// The progress of an import, and its report.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import type { ImportResultWarning } from '@kith/sdk/types';
import { KithError, toApiError } from '../../api/socket.ts';
import { formatNumber, locale, t } from '../../i18n/index.ts';
import { navigate, toChat } from '../../route.ts';
import { openSoon } from '../../store/directs.ts';
import { dialog } from '../../store/state.ts';
import { closeSheet, openSheet, Sheet } from '../../ui/sheet.tsx';
import { inviteButtons } from '../../slots/details.ts';
import { AlreadyImported, processed, type Report } from './importer.ts';
import { dismissImport, isActive, startImport, stopImport, type Job } from './job.ts';
import { Counts, noteCounts, Step, Warning, type Count } from './step.tsx';
import { strings } from './strings.ts';

const fractionDone = ({ report, plan }: Job) => processed(report) / plan.transcript.messages.length;

export const percentDone = (job: Job) =>
  new Intl.NumberFormat(locale(), { style: 'percent', roundingMode: 'floor' }).format(fractionDone(job));

export function JobStep({ job }: { job: Job }) {
  if (isActive(job)) return <Running job={job} />;
  if (job.error instanceof AlreadyImported) return <Repeated job={job} copy={job.error.copy} />;
  return job.state === 'finished' ? <Finished job={job} /> : <Stopped job={job} />;
}

function Running({ job }: { job: Job }) {
  const buttons = (
    <>
      <button class="button" disabled={job.state === 'stopping'} onClick={stopImport}>
        {strings.stop}
      </button>
      <button class="button main" onClick={closeSheet}>
        {strings.hide}
      </button>
    </>
  );
  return (
    <Step buttons={buttons}>
      <p role="status">
        <b>{strings.states[job.state]}</b>
      </p>
      <label class="num">
        <progress value={fractionDone(job)} />
        {strings.progress(formatNumber(processed(job.report)), formatNumber(job.plan.transcript.messages.length))}
      </label>
      <p class="small soft">{strings.keepOpen}</p>
      <p class="small soft">{strings.unfinished}</p>
    </Step>
  );
}

function Finished({ job }: { job: Job }) {
  const conversation = job.report.conversation!;
  const invite = () => {
    openChat(conversation);
    openSheet(() => <Invite conversation={conversation} />);
  };
  const buttons = (
    <>
      <button class="button" onClick={() => openChat(conversation)}>
        {strings.openChat}
      </button>
      <button class="button main" onClick={invite}>
        {t.invitePeople}
      </button>
    </>
  );
  return (
    <Step buttons={buttons}>
      <p role="alert">
        <b>{strings.states.finished}</b>
      </p>
      <Summary job={job} />
    </Step>
  );
}

/** Repeated asks where to put a chat that was imported before. */
function Repeated({ job: { source, plan }, copy }: { job: Job; copy: number }) {
  const buttons = (
    <>
      <button class="button" onClick={() => void startImport(source, { ...plan, copy, ifExists: 'add' })}>
        {strings.addToGroup}
      </button>
      <button class="button main" onClick={() => void startImport(source, { ...plan, copy, ifExists: 'new' })}>
        {strings.useNewGroup}
      </button>
    </>
  );
  return (
    <Step buttons={buttons}>
      <p role="alert">
        <b>{strings.repeated}</b>
      </p>
      <p class="small soft">{strings.repeatedHint}</p>
    </Step>
  );
}

function Stopped({ job }: { job: Job }) {
  const { source, plan, report, error, uploadFailed, withoutFiles } = job;
  const reason = (error instanceof KithError && error.reason) || '';
  const needsNewGroup = reason === 'import_requires_new_chat';
  const copy = report.copy ?? plan.copy;
  const ifStarted = needsNewGroup ? 'new' : 'add';
  const ifExists = report.conversation ? ifStarted : plan.ifExists;
  const resume = (skipFiles: boolean) => void startImport(source, { ...plan, copy, ifExists }, skipFiles);
  const buttons = (
    <>
      {report.conversation && (
        <button class="button" onClick={() => openChat(report.conversation!)}>
          {strings.openChat}
        </button>
      )}
      <button class="button main" onClick={() => resume(withoutFiles)}>
        {needsNewGroup ? strings.useNewGroup : strings.resume}
      </button>
    </>
  );
  return (
    <Step buttons={buttons}>
      <p role="alert">
        <b>{strings.states.stopped}</b>
      </p>
      {error && <Warning>{strings.errors[reason] ?? error.message}</Warning>}
      {error && uploadFailed && (
        <button class="button" onClick={() => resume(true)}>
          {strings.resumeWithoutFiles}
        </button>
      )}
      {!needsNewGroup && <p class="small soft">{`${strings.resumeHint} ${strings.unfinished}`}</p>}
      <Summary job={job} />
    </Step>
  );
}

function Summary({ job: { plan, report } }: { job: Job }) {
  const rejected = useRejected(report);
  const changed = Object.entries(report.warnings).map(
    ([warning, count]): Count => [strings.warnings[warning as ImportResultWarning] ?? warning, count],
  );
  return (
    <>
      <Counts
        counts={[
          [strings.imported, report.imported],
          [strings.existing, report.existing],
          [strings.remaining, plan.transcript.messages.length - processed(report)],
        ]}
      />
      <Counts title={strings.skipped} counts={[...noteCounts(plan.transcript.skipped), ...rejected]} />
      <Counts title={strings.changed} counts={[...noteCounts(plan.transcript.warnings), ...changed]} />
    </>
  );
}

/** useRejected returns the counts of the messages that the server skipped, with translated reasons. */
function useRejected({ skipped }: Report): Count[] {
  const counts = useSignal<Count[]>([]);
  useEffect(() => {
    const translated = skipped.map(async ({ error, count }): Promise<Count> => {
      const params = Object.fromEntries((error.params ?? []).map(({ name = '', value = '' }) => [name, value]));
      return [(await toApiError({ ...error, params })).message, count];
    });
    void Promise.all(translated).then((all) => {
      counts.value = all;
    });
  }, [skipped]);
  return counts.value;
}

function openChat(conversation_id: number) {
  closeSheet();
  dismissImport();
  if (dialog(conversation_id)) navigate(toChat(conversation_id));
  else void openSoon(Promise.resolve({ conversation_id }));
}

function Invite({ conversation }: { conversation: number }) {
  const d = dialog(conversation);
  return (
    <Sheet title={t.invitePeople}>
      <div class="pad">
        <p class="soft">{strings.inviteHint}</p>
        {d && inviteButtons.first(d)}
      </div>
    </Sheet>
  );
}
