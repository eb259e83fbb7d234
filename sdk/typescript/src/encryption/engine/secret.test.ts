import { expect, test } from 'vitest';
import { parsePayload } from './payload.ts';
import { timerStart } from './secret.ts';

test.each([
  ['when the message was read', 3000, 3000],
  ['now, if the reader sends no time', undefined, 9000],
  ['now, if the reader’s clock is ahead', 20_000, 9000],
  ['when the message was sent, if the reader’s clock is behind', 5, 1000],
])('the sender’s timer starts %s', (_, at, want) => {
  for (const type of ['read', 'open']) {
    const payload = parsePayload(JSON.stringify({ type, id: 'a', target: 'm', at }));
    expect(payload?.type).toBe(type);
    expect(timerStart(1000, 9000, (payload as { at?: number }).at)).toBe(want);
  }
});
