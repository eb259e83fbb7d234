import { expect, test, vi } from 'vitest';
import { latest, standing } from './availability.ts';

const refuse = (code: string) => () => Promise.reject(Object.assign(new Error('a sentence'), { code }));

test('a name is mine, taken, free, wrong, or nobody knows', async () => {
  expect(await standing('maya', 'ann', async () => ({ user_id: 'ann' }))).toEqual({ is: 'mine' });
  expect(await standing('maya', 'ann', async () => ({ user_id: 'bob' }))).toEqual({ is: 'taken' });
  expect(await standing('maya', 'ann', refuse('not_found'))).toEqual({ is: 'free' });
  expect(await standing('m', 'ann', refuse('invalid'))).toEqual({ is: 'wrong', why: 'a sentence' });
  expect(await standing('maya', 'ann', refuse('lost'))).toEqual({ is: 'unknown' });
  expect(await standing('', 'ann', refuse('invalid'))).toEqual({ is: 'empty' });
});

test('only the last question is answered, however late the others are', async () => {
  vi.useFakeTimers();
  const open = new Map<string, (answer: string) => void>();
  const answers: string[] = [];
  const ask = latest(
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
