// Tests the rules for streams against a model of the server, whose responses the test releases.

import { signal } from '@preact/signals-core';
import { expect, test } from 'vitest';
import type { Core } from './core.ts';
import { KithError } from './errors.ts';
import { applyEvent, fromPage } from './log.ts';
import { watchStreams } from './streams.ts';
import { createTimers } from './timers.ts';
import type { Event } from './types.ts';

const tick = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

function setUp(info: object = { type: 'GROUP' }) {
  const open = new Map<number, { attempt: number; text: string }>();
  const requests: { method: string; respond(): void }[] = [];
  const log = signal(fromPage({}));
  let listener = (_: object): void => {};
  function answer(method: string, { seq = 0, offset = 0 }) {
    if (method === 'Assistants.OpenAnswers') {
      const common = { writer: 'SERVER_KEY', author: 'agent', can_stop: true };
      return { answers: [...open].map(([question, s]) => ({ ...common, question, ...s, length: s.text.length })) };
    }
    if (method === 'Assistants.Stop') return {};
    if (!open.has(seq)) return new KithError('not_found', 'answer_not_found');
    const { attempt, text } = open.get(seq)!;
    const from = Math.min(offset, text.length);
    return { attempt: attempt || 1, offset: from, text: text.slice(from, from + 12), more: text.length > from + 12 };
  }
  const call = (method: string, request: object) =>
    new Promise((resolve, reject) => {
      const response = answer(method, request);
      requests.push({ method, respond: () => (response instanceof Error ? reject : resolve)(response) });
    });
  const core = {
    connection: { call, connected: signal(true) },
    store: { log: () => log, dialogs: signal(new Map([[1, { info }]])), logObservers: new Set() },
    sync: {
      catchingUp: signal(false),
      onEvent(listen: typeof listener) {
        listener = listen;
        return () => (listener = () => {});
      },
    },
    encrypted: new Set(),
    throttle: { throttled: (run: () => void) => run() },
    timers: createTimers(),
  };
  const list = watchStreams(core as unknown as Core, 1);
  return {
    open,
    requests,
    list,
    texts: () => list.streams.value.map((stream) => stream.text),
    emit: (type: string, body = {}, seq = 0) => listener({ type, body, seq, conversation: 1 }),
    receive(seq: number, text: string) {
      const body = { content: { text: { text } }, generated: { external: true } };
      log.value = applyEvent(log.value, { type: 'MessageSent', seq, by: 'agent', body } as Event);
    },
    async drain() {
      for (await tick(); requests.length; await tick()) requests.shift()!.respond();
    },
  };
}

test.each([1, 2, 3, 4, 5, 6, 7, 8])(
  'seed %i: lost, repeated and reordered chunks give the right text',
  async (seed) => {
    let state = seed;
    const random = (below: number): number => (state = (state * 48271) % 0x7fffffff) % below;
    const { open, requests, texts, emit, drain } = setUp();
    const stream = { attempt: 1, text: '' };
    const earlier: string[] = [];
    const inTransit: object[] = [];
    open.set(5, stream);
    emit('AnswerPending', { question: 5 });
    for (let step = 0; step < 300; step++) {
      if (random(40) === 0) {
        earlier.push(stream.text);
        stream.attempt += 1 + random(1000);
        stream.text = '';
      }
      const text = `${step},`;
      const chunk = { question: 5, attempt: stream.attempt, offset: stream.text.length, text };
      stream.text += text;
      for (let copies = random(3); copies > 0; copies--) inTransit.push(chunk);
      while (inTransit.length && random(3)) emit('AnswerChunk', inTransit.splice(random(inTransit.length), 1)[0]);
      if (random(3) === 0) requests.shift()?.respond();
      await tick();
      expect(requests.length).toBeLessThanOrEqual(1);
      expect([...earlier, stream.text].some((whole) => whole.startsWith(texts()[0] ?? ''))).toBe(true);
    }
    emit('AnswerChunk', { question: 5, attempt: stream.attempt, offset: stream.text.length });
    await drain();
    expect(texts()).toEqual([stream.text]);
  },
);

test('a chunk that races with the list is kept, and an end that does is final', async () => {
  const { open, requests, texts, emit } = setUp();
  open.set(5, { attempt: 0, text: '' }).set(6, { attempt: 0, text: '' });
  await tick();
  emit('AnswerChunk', { question: 5, attempt: 7, text: 'Hi' });
  emit('AnswerEnded', { question: 6 }, 7);
  requests.shift()!.respond();
  await tick();
  emit('AnswerChunk', { question: 6, attempt: 1, offset: 3, text: 'late' });
  emit('AnswerPending', { question: 5 });
  await tick();
  expect([texts(), requests]).toEqual([['Hi'], []]);
});

test('a reconnect replaces the state, even with a lower attempt', async () => {
  const { open, texts, emit, drain } = setUp();
  open.set(5, { attempt: 9, text: 'Before' }).set(6, { attempt: 1, text: 'Gone' });
  await drain();
  expect(texts()).toEqual(['Before', 'Gone']);
  open.set(5, { attempt: 2, text: 'After' }).delete(6);
  emit('Connected');
  await drain();
  expect(texts()).toEqual(['After']);
});

test('a message replaces its own stream at once, and no other', async () => {
  const { open, texts, emit, receive, drain } = setUp();
  open.set(5, { attempt: 1, text: 'One' }).set(6, { attempt: 1, text: 'Two' });
  await drain();
  receive(7, 'Two more');
  expect(texts()).toEqual(['One']);
  emit('AnswerEnded', { question: 6, answer: 7 }, 8);
  expect(texts()).toEqual(['One']);
});

test('a stopped stream cannot be stopped again, even while the server lists it', async () => {
  const { open, list, emit, drain } = setUp();
  const canStop = () => list.streams.value.map((stream) => stream.canStop);
  open.set(5, { attempt: 1, text: 'One' }).set(6, { attempt: 1, text: 'Two' });
  await drain();
  void list.stop(5);
  expect(canStop()).toEqual([true, true]);
  await drain();
  expect(canStop()).toEqual([false, true]);
  emit('AnswerChanged', { question: 5 });
  await drain();
  expect(canStop()).toEqual([false, true]);
});

test('closed timelines, encrypted chats, tribes and pages make no request', async () => {
  const closed = setUp();
  closed.list.close();
  const others = [{ type: 'GROUP', encrypted: true }, { type: 'TRIBE' }, { type: 'PAGE' }].map(setUp);
  for (const { emit, requests } of [closed, ...others]) {
    emit('AnswerPending', { question: 5 });
    await tick();
    expect(requests).toEqual([]);
  }
});

test('a late chunk of an earlier attempt is ignored', async () => {
  const { open, texts, emit, drain } = setUp();
  open.set(5, { attempt: 900, text: 'New' });
  await drain();
  emit('AnswerChunk', { question: 5, attempt: 3, offset: 3, text: ' old' });
  expect(texts()).toEqual(['New']);
});
