import { expect, test, vi } from 'vitest';
import { fetchResult } from './requests.ts';

const httpCall = vi.hoisted(() => vi.fn());
vi.mock('../../api/http.ts', () => ({ httpCall, sharedStorage: {} }));

test('canceling a hung translation lets the next one run', async () => {
  httpCall.mockImplementation((_method, { seq }, _timeout, signal?: AbortSignal) => {
    if (seq === 3) return Promise.resolve({ text: 'hello' });
    return new Promise((_, reject) => signal?.addEventListener('abort', () => reject(new Error('aborted'))));
  });
  const translate = (seq: number, { signal } = new AbortController()) =>
    fetchResult({ conversation_id: 1, seq }, 'en', false, () => true, signal);
  const cancel = new AbortController();
  const first = translate(1, cancel);
  void translate(2);
  const third = translate(3);
  expect(httpCall).toHaveBeenCalledTimes(2);
  cancel.abort();
  await expect(first).rejects.toThrow('aborted');
  expect(await third).toEqual({ text: 'hello' });
}, 2000);
