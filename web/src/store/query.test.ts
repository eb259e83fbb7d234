import { afterEach, expect, test, vi } from 'vitest';
import { createAction } from './action.ts';
import { showLoad, unfinishedLoads } from './loads.ts';
import { createQuery, retryDelay } from './query.ts';

const transient = Object.assign(new Error('busy'), { retryable: true });

afterEach(() => vi.useRealTimers());

test('refetches during a request become one request after it', async () => {
  const first = Promise.withResolvers<string>();
  const fetcher = vi.fn().mockReturnValueOnce(first.promise).mockResolvedValue('new');
  const query = createQuery<string>(fetcher);
  void query.refetch();
  await vi.waitFor(() => expect(fetcher).toHaveBeenCalled());
  const later = [query.refetch(), query.refetch()];
  first.resolve('old');
  await Promise.all(later);
  expect(fetcher.mock.calls).toEqual([[undefined], ['old']]);
  expect(query.data.value).toBe('new');
});

test('a transient error keeps the data, and is retried until the query stops', async () => {
  vi.useFakeTimers();
  const fetcher = vi.fn().mockRejectedValueOnce(transient).mockResolvedValueOnce('new').mockRejectedValue(transient);
  const query = createQuery<string>(fetcher, { initial: 'old' });
  await query.refetch();
  expect([query.data.value, query.error.value]).toEqual(['old', transient]);
  await vi.advanceTimersByTimeAsync(retryDelay);
  expect([query.data.value, query.error.value]).toEqual(['new', undefined]);
  await query.refetch();
  query.stop();
  await vi.advanceTimersByTimeAsync(retryDelay);
  expect(fetcher).toHaveBeenCalledTimes(3);
});

test('a retry does not wait for a hanging request, and ignores its response', async () => {
  vi.useFakeTimers();
  const hanging = Promise.withResolvers<string>();
  const fetcher = vi.fn().mockRejectedValueOnce(transient).mockReturnValueOnce(hanging.promise);
  const query = createQuery<string>(fetcher.mockResolvedValue('new'));
  await query.refetch();
  await vi.advanceTimersByTimeAsync(retryDelay);
  void query.retry();
  await vi.advanceTimersByTimeAsync(0);
  expect([query.data.value, query.error.value]).toEqual(['new', undefined]);
  hanging.resolve('old');
  await vi.advanceTimersByTimeAsync(retryDelay);
  expect([query.data.value, fetcher.mock.calls.length]).toEqual(['new', 3]);
});

test.each([
  [false, null],
  [true, 'old'],
])('after a permanent error with keepsData %s, the data is %s', async (keepsData, want) => {
  const query = createQuery(() => Promise.reject(new Error('forbidden')), { initial: 'old', keepsData });
  await query.refetch();
  expect(query.data.value).toBe(want);
  expect(query.error.value?.message).toBe('forbidden');
});

test('a double tap starts an action once, and a failed action can be started again', async () => {
  const action = createAction();
  const task = vi.fn().mockRejectedValueOnce(new Error('refused')).mockResolvedValue('done');
  await Promise.all([action.run(task), action.run(task)]);
  expect(task).toHaveBeenCalledTimes(1);
  expect(action.error.value).toBe('refused');
  expect(await action.run(task)).toBe('done');
  expect([action.busy.value, action.error.value]).toEqual([false, '']);
});

test('only a slow load shows progress, until it ends', () => {
  vi.useFakeTimers();
  const slow = {};
  const endSlow = showLoad(slow);
  const endFast = showLoad({});
  vi.advanceTimersByTime(500);
  endFast();
  expect(unfinishedLoads.value).toEqual([]);
  vi.advanceTimersByTime(500);
  expect(unfinishedLoads.value).toEqual([slow]);
  endSlow();
  expect(unfinishedLoads.value).toEqual([]);
});
