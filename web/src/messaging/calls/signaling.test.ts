import { beforeEach, expect, test, vi } from 'vitest';
import { SignalingChannel } from './signaling.ts';

beforeEach(() => void vi.useFakeTimers().clearAllTimers());

function open(transmit: (n: number, body: string) => void = () => {}) {
  const received: object[] = [];
  const overflowed = vi.fn();
  return {
    received,
    overflowed,
    channel: new SignalingChannel({ transmit, overflowed, deliver: (m) => received.push(m) }),
  };
}

test.each([1, 2, 3, 4, 5])('messages arrive once and in order despite loss, duplicates and delay: seed %i', (seed) => {
  const random = (below: number) => (seed = (seed * 48_271) % 2_147_483_647) % below;
  const ends: ReturnType<typeof open>[] = [1, 0].map((other) =>
    open((n, body) => {
      expect(new TextEncoder().encode(body).length).toBeLessThanOrEqual(32 * 1024);
      for (let copies = random(3); copies; copies--)
        setTimeout(() => ends[other]!.channel.receive(n, body), random(3000));
    }),
  );
  const messages = Array.from({ length: 50 }, (_, i) => ({ type: `${i}`, text: 'я'.repeat(random(6000)) }));
  for (const message of messages) {
    for (const { channel } of ends) channel.send(message);
    vi.advanceTimersByTime(random(500));
  }
  vi.runAllTimers(); // Throws unless both sides stop sending.
  for (const { received } of ends) expect(received).toEqual(messages);
});

test('malformed bodies are ignored', () => {
  const { channel, received } = open();
  for (const body of ['', 'null', '7', '{"messages":{}}', '{"messages":[null,1,{},{"type":"a"}]}'])
    channel.receive(1, body);
  expect(received).toEqual([{ type: 'a' }]);
});

test('a full queue closes the channel', () => {
  const { channel, overflowed } = open();
  for (let i = 0; i < 1000; i++) channel.send({ type: 'a' });
  expect(overflowed).toHaveBeenCalledOnce();
  expect(vi.getTimerCount()).toBe(0);
});
