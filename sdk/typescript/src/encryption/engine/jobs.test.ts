import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { Jobs, minute } from './jobs.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test('jobs do not overlap, and each is followed by a commit even if it fails', async () => {
  const steps: string[] = [];
  const jobs = new Jobs(async () => steps.push('commit'), vi.fn());
  const slow = jobs.run(() => new Promise((_, reject) => setTimeout(reject, 10, new Error())));
  void jobs.run(async () => steps.push('next'));
  await Promise.all([expect(slow).rejects.toThrow(), vi.runAllTimersAsync()]);
  expect(steps).toEqual(['commit', 'next', 'commit']);
});

test('scheduled jobs are coalesced, and retried until they succeed', async () => {
  const jobs = new Jobs(async () => {}, vi.fn());
  const work = vi.fn().mockRejectedValueOnce(new Error()).mockRejectedValueOnce(new Error()).mockResolvedValue(0);
  for (const delay of [minute, 0, minute]) jobs.schedule('a', work, delay);
  await vi.advanceTimersByTimeAsync(1);
  expect(work).toHaveBeenCalledTimes(1);
  jobs.retryNow();
  await vi.advanceTimersByTimeAsync(1);
  expect(work).toHaveBeenCalledTimes(2);
  await vi.runAllTimersAsync();
  expect(work).toHaveBeenCalledTimes(3);
});

test('a job that is long overdue runs at once', () => {
  const timer = vi.spyOn(globalThis, 'setTimeout');
  new Jobs(async () => {}, vi.fn()).schedule('a', vi.fn(), -Date.now());
  expect(timer.mock.lastCall?.[1]).toBe(0);
});
