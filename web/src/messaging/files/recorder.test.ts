import { beforeEach, expect, test, vi } from 'vitest';
import { kith } from '../../api/client.ts';
import { t } from '../../i18n/index.ts';
import { lastError } from '../../store/outbox.ts';
import { discardRecording, sendRecording } from './recorder.tsx';
import { recordingIn, restoreRecording } from './recordings.ts';
import { sendVoice } from './send.ts';

vi.mock('../../ui/undo.tsx', () => ({ offerUndo() {} }));
vi.mock('./common.tsx', () => ({}));
vi.mock('./voice.tsx', () => ({}));
vi.mock('./send.ts', () => ({ sendVoice: vi.fn() }));

const chat = 1;
const sound = new Blob(['audio']);
const { items, create } = kith.core.outbox;

beforeEach(() => {
  items.value = Array.from({ length: 5000 }, () => create('Messages.Send', { conversation_id: chat }));
  lastError.value = '';
  restoreRecording(chat, { sound, duration: 2000, levels: [0.5] });
});

test('a recording stays in its chat until the outbox has room', async () => {
  await sendRecording(chat, recordingIn(chat).value!);
  expect(lastError.value).toBe(t.outboxFull);
  expect(sendVoice).not.toHaveBeenCalled();

  items.value = [];
  await sendRecording(chat, recordingIn(chat).value!);
  expect(sendVoice).toHaveBeenCalledExactlyOnceWith(chat, sound, 2000, expect.any(String));
  expect(recordingIn(chat).value).toBeUndefined();
});

test('a recording can be discarded while the outbox is full', async () => {
  await discardRecording(chat, recordingIn(chat).value!);
  expect([recordingIn(chat).value, lastError.value]).toEqual([undefined, '']);
});
