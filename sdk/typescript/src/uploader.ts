// Uploads the files of outbox items. The upload state is stored in the item, so an upload resumes after a restart
// or in another tab.

import type { Core } from './core.ts';
import type { KithError } from './errors.ts';
import { withLock } from './lock.ts';
import { uploading, type OutboxItem, type PendingFile } from './outbox-item.ts';
import { waitToRetry } from './retry.ts';
import type { TransferOptions } from './tus.ts';

/** Browsers allow 6 HTTP/1.1 connections per server, and downloads need the rest. */
const maxConcurrentUploads = 3;
/** How often an expired upload is restarted. */
const maxRestarts = 10;
/** How long a transfer may make no progress before the socket is checked for a stall, in ms. */
const idleTimeout = 1000;

/** UploadSteps holds the parts of an upload that depend on how an app stores and prepares its files. */
export interface UploadSteps {
  /** Updates an item from storage, because another tab may have worked on it. */
  reload(id: string): Promise<unknown>;
  /** Runs the next stage of `item.parts[index]`, and records its result in the outbox. */
  step(item: OutboxItem, index: number, options: Required<TransferOptions>): Promise<unknown>;
  /** Receives the bytes sent, `waits` before a retry, and undefined at the end. */
  onProgress(id: string, progress: { bytes?: number; waits?: boolean } | undefined): void;
}

/** createUploader returns a function that starts the first pending item of each batch. `closed` ends all uploads. */
export function createUploader(core: Core, steps: UploadSteps, closed?: AbortSignal): () => void {
  const { outbox } = core;
  const activeBatches = new Set<string>();

  async function run(id: string) {
    const canceled = new AbortController();
    const cancel = () => canceled.abort();
    closed?.addEventListener('abort', cancel);
    const unsubscribe = outbox.items.subscribe(
      () => (!outbox.get(id) || outbox.get(id)!.error || closed?.aborted) && cancel(),
    );
    await steps.reload(id).catch(core.onError);
    await uploadParts(core, steps, id, canceled.signal);
    unsubscribe();
    closed?.removeEventListener('abort', cancel);
    steps.onProgress(id, undefined);
  }

  return () => {
    for (const { id, batch = id } of outbox.items.peek().filter((item) => uploading(item) && !item.error)) {
      if (closed?.aborted || activeBatches.has(batch) || activeBatches.size === maxConcurrentUploads) continue;
      activeBatches.add(batch);
      // Web Locks are unavailable on plain HTTP. Two tabs may then race on one upload, which the server handles.
      void withLock(`kith-upload ${id}`, () => run(id)).finally(() => {
        activeBatches.delete(batch);
        outbox.resume();
      });
    }
  };
}

async function uploadParts(core: Core, steps: UploadSteps, id: string, signal: AbortSignal) {
  for (let failures = 0, restarts = 0; !signal.aborted;) {
    const item = core.outbox.get(id);
    if (!item || item.error || !uploading(item)) return;
    const parts = item.parts!;
    const index = parts.findIndex((part) => !part.done);
    const before = parts.slice(0, index).reduce((sum, part) => sum + part.bytes, 0);
    const onProgress = (sent: number, acknowledged?: boolean) => {
      if (acknowledged) failures = 0;
      steps.onProgress(id, { bytes: before + sent });
    };
    try {
      await restartOnReconnect(core, { signal, onProgress }, (options) => steps.step(item, index, options));
    } catch (thrown) {
      const error = thrown as KithError;
      if (signal.aborted) return;
      if (error.code === 'not_found' && restarts++ < maxRestarts)
        void core.outbox.replace(withPart(item, index, { ref: undefined, round: (parts[index]!.round ?? 0) + 1 }));
      else if (!error.retryable) core.outbox.markFailed(item, error);
      else {
        steps.onProgress(id, { waits: true });
        await waitToRetry(core, failures++, signal);
      }
    }
  }
}

/**
 * restartOnReconnect runs a resumable transfer, and restarts it at once whenever the socket is replaced. Send buffers
 * make a slow transfer look like a dead one, so the socket's stall detection decides which it is.
 */
export async function restartOnReconnect(
  { connection, timers }: Core,
  { signal, onProgress }: TransferOptions,
  transfer: (options: Required<TransferOptions>) => Promise<unknown>,
): Promise<unknown> {
  for (;;) {
    const attempt = new AbortController();
    const abort = () => attempt.abort();
    const before = connection.replacements.peek();
    const unsubscribe = connection.replacements.subscribe((count) => count !== before && abort());
    signal?.addEventListener('abort', abort);
    if (signal?.aborted) abort();
    let cancelTimer: (() => void) | undefined;
    const resetTimer = () => {
      cancelTimer?.();
      cancelTimer = timers.after(idleTimeout, () => {
        if (attempt.signal.aborted) return;
        void connection.checkForStall();
        resetTimer();
      });
    };
    resetTimer();
    try {
      return await transfer({
        signal: attempt.signal,
        onProgress(bytes, acknowledged) {
          resetTimer();
          connection.reportProgress();
          onProgress?.(bytes, acknowledged);
        },
      });
    } catch (error) {
      if (signal?.aborted || !attempt.signal.aborted) throw error;
    } finally {
      abort(); // A late progress event must not restart the checks.
      cancelTimer?.();
      unsubscribe();
      signal?.removeEventListener('abort', abort);
    }
  }
}

/** withPart returns an item in which one part has changed. */
export const withPart = (item: OutboxItem, index: number, change: Partial<PendingFile>): OutboxItem => ({
  ...item,
  parts: item.parts!.map((part, i) => (i === index ? { ...part, ...change } : part)),
});

/** beginPart creates a part's upload on the server. It is idempotent. */
export async function beginPart({ connection, outbox }: Core, item: OutboxItem, index: number): Promise<void> {
  const { name, mime, bytes, mode, round = 0 } = item.parts![index]!;
  const request = { request_id: `${item.id} ${index} ${round}`, name, mime, bytes, original: mode === 'original' };
  const { ref } = await connection.call('Files.Begin', request);
  void outbox.replace(withPart(item, index, { ref }));
}

/** finishPart marks a part as uploaded, and puts its ref into the item's request. */
export function finishPart({ outbox }: Core, item: OutboxItem, index: number): void {
  const { as, ref } = item.parts![index]!;
  const request = JSON.parse(JSON.stringify(item.request).replace(as, ref!));
  void outbox.replace(withPart({ ...item, request }, index, { as: ref, done: true }));
}
