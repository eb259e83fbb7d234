// Runs one import at a time. It continues while the user visits other screens.

import { effect, signal } from '@preact/signals';
import { kith } from '../../api/client.ts';
import { httpCall } from '../../api/http.ts';
import { connected, KithError } from '../../api/socket.ts';
import { hasImportJob, setUnfinishedImport } from '../../store/imports.ts';
import { me } from '../../store/state.ts';
import { scheduleSync } from '../../store/sync.ts';
import { emptyReport, importChat, type Plan, type Report, type Services } from './importer.ts';
import type { Source } from './source.ts';
import { Uploads, type Retry } from './uploads.ts';

/** With the SDK's backoff, a request is retried for about ten minutes. */
const maxRetries = 50;
/** How long to wait for the response to a batch, in ms. */
const callTimeout = 60_000;

export interface Job {
  source: Source;
  plan: Plan;
  report: Report;
  state: 'running' | 'offline' | 'throttled' | 'stopping' | 'stopped' | 'finished';
  /** Why the import stopped, unless the user stopped it. */
  error?: Error;
  /** Whether the error came from an upload. */
  uploadFailed?: boolean;
  withoutFiles: boolean;
}

/** job is the running import, or the last one until the user dismisses its report. */
export const job = signal<Job | undefined>(undefined);

export const isActive = ({ state }: Job) => state !== 'stopped' && state !== 'finished';

let controller = new AbortController();

function update(change: Partial<Job>) {
  job.value = job.value && { ...job.value, ...change };
}

/** startImport starts or resumes an import. With `withoutFiles`, messages show only the names of their files. */
export async function startImport(source: Source, plan: Plan, withoutFiles = false) {
  if (job.value && isActive(job.value)) return;
  controller = new AbortController();
  job.value = { source, plan, report: emptyReport, state: 'running', withoutFiles };
  const { signal: stopped } = controller;
  const unwatch = me.subscribe((user) => !user && stopImport());
  addEventListener('beforeunload', confirmLeaving);
  let outcome: Partial<Job> = { state: 'finished' };
  try {
    for await (const report of importChat(plan, services(source, withoutFiles, stopped))) {
      if (!job.value?.report.conversation) await remember(plan, report);
      update({ report });
    }
  } catch (error) {
    outcome = { state: 'stopped', error: stopped.aborted ? undefined : (error as Error) };
  }
  await unlock(outcome.state === 'finished' ? retrying(stopped) : (request) => request());
  const conversation = job.value?.report.conversation;
  const isInUse = outcome.error instanceof KithError && outcome.error.reason === 'import_requires_new_chat';
  if (conversation && (outcome.state === 'finished' || isInUse)) await setUnfinishedImport(conversation);
  removeEventListener('beforeunload', confirmLeaving);
  unwatch();
  scheduleSync();
  update(outcome);
}

export function stopImport() {
  controller.abort();
  update({ state: 'stopping' });
}

export function dismissImport() {
  job.value = undefined;
}

function remember({ transcript, name, self }: Plan, report: Report) {
  const conversation = report.conversation!;
  const sourceId = transcript.group.source_id!;
  return setUnfinishedImport(conversation, { sourceId, conversation, copy: report.copy!, name, self: self?.key });
}

const confirmLeaving = (event: Event) => event.preventDefault();

/** unlock lets the user write in the chat again. If it fails, the lock expires after an hour. */
async function unlock(retry: Retry) {
  const conversation_id = job.value?.report.conversation;
  if (conversation_id) await retry(() => httpCall('Imports.Messages', { conversation_id })).catch(() => {});
}

function services(source: Source, withoutFiles: boolean, stopped: AbortSignal): Services {
  const retry = retrying(stopped);
  const uploads = new Uploads(source, retry, stopped);
  return {
    call: (method, request) => retry(() => httpCall(method, request, callTimeout)),
    async upload(attachments) {
      try {
        if (!withoutFiles) await uploads.upload(attachments);
      } catch (error) {
        update({ uploadFailed: true });
        throw error;
      }
    },
  };
}

/** isTemporary excludes daily limits and quotas, which have the code of a rate limit but last for hours. */
const isTemporary = (error: unknown) =>
  error instanceof KithError &&
  (error.reason === 'file_scan_pending' || (error.retryable && !/daily|quota/.test(error.reason ?? '')));

/** retrying returns a Retry that shows why it waits. */
function retrying(stopped: AbortSignal): Retry {
  const show = (state: Job['state']) => !stopped.aborted && job.value?.state !== state && update({ state });
  return async (request) => {
    for (let attempt = 0; ; attempt++) {
      stopped.throwIfAborted();
      try {
        const reply = await request();
        show('running');
        return reply;
      } catch (error) {
        if (!isTemporary(error) || attempt === maxRetries) throw error;
        show(connected.value ? 'throttled' : 'offline'); // A rate-limited upload also fails with `offline`.
        await kith.state.waitToRetry(attempt, stopped);
      }
    }
  };
}

effect(() => {
  hasImportJob.value = Boolean(job.value);
});
