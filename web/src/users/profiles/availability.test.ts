import { expect, test, vi } from 'vitest';
import { debounceLatest, checkUsername } from './availability.ts';

const refuse = (code: string) => () => Promise.reject(Object.assign(new Error('a sentence'), { code }));

test('a name is mine, taken, free, wrong, or nobody knows', async () => {
  expect(await checkUsername('maya', 'ann', async () => ({ user_id: 'ann' }))).toEqual({ is: 'mine' });
  expect(await checkUsername('maya', 'ann', async () => ({ user_id: 'bob' }))).toEqual({ is: 'taken' });
  expect(await checkUsername('maya', 'ann', refuse('not_found'))).toEqual({ is: 'free' });
  expect(await checkUsername('m', 'ann', refuse('invalid'))).toEqual({ is: 'wrong', why: 'a sentence' });
  expect(await checkUsername('maya', 'ann', refuse('offline'))).toEqual({ is: 'unknown' });
  expect(await checkUsername('', 'ann', refuse('invalid'))).toEqual({ is: 'empty' });
});

test('only the last question is answered, however late the others are', async () => {
  vi.useFakeTimers();
  const open = new Map<string, (answer: string) => void>();
  const answers: string[] = [];
  const ask = debounceLatest(
    (q: string) => new Promise<string>((resolve) => open.set(q, resolve)),
    (a) => answers.push(a),
    200,
  );
  ask('a');
  ask('ab');
  await vi.advanceTimersByTimeAsync(200);
  expect([...open.keys()]).toEqual(['ab']);
  ask('abc');
  await vi.advanceTimersByTimeAsync(200);
  open.get('abc')!('third');
  open.get('ab')!('second');
  await vi.advanceTimersByTimeAsync(0);
  expect(answers).toEqual(['third']);
  vi.useRealTimers();
});
