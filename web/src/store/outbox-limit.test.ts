import { expect, test } from 'vitest';
import { kith } from '../api/client.ts';
import { t } from '../i18n/index.ts';
import { checkOutboxRoom, enqueue, lastError, outbox } from './outbox.ts';

function fill(length: number) {
  const { items, create } = kith.core.outbox;
  items.value = Array.from({ length }, () => create('Messages.Send', { conversation_id: 1 }));
  lastError.value = '';
}

test('a full outbox refuses new input, but still takes a block', () => {
  fill(4999);
  expect([checkOutboxRoom(), lastError.value]).toEqual([true, '']);
  fill(5000);
  expect([checkOutboxRoom(), lastError.value]).toEqual([false, t.outboxFull]);
  void enqueue('Privacy.Block', { user_id: 'eve' });
  expect(outbox.value.length).toBe(5001);
});

test('a command beyond the reserve is refused with a sentence', async () => {
  fill(10_000);
  const reply = enqueue('Privacy.Block', { user_id: 'eve' });
  expect(outbox.value.length).toBe(10_000);
  await expect(reply).rejects.toThrow(t.outboxFull);
  expect(lastError.value).toBe(t.outboxFull);
});
