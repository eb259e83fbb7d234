// Tests the AI API with the model vendors' unmodified SDKs. ai_test.go starts the server, whose assistant "sage" uses
// a fake model. Text that contains the word "canary" must not reach the model.

import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { createOpenAICompatible } from '@ai-sdk/openai-compatible';
import { embedMany, generateText, stepCountIs, streamText, tool } from 'ai';
import OpenAI from 'openai';
import { z } from 'zod';

const { KITH, TOKEN, STRANGER, CHAT } = process.env;
const baseURL = `${KITH}/v1`;
const openai = new OpenAI({ baseURL, apiKey: TOKEN });
const receiptOf = (body) => body.kith_receipt && { kith: body.kith_receipt };
const sdk = createOpenAICompatible({
  name: 'kith',
  baseURL,
  apiKey: TOKEN,
  includeUsage: true,
  metadataExtractor: {
    extractMetadata: async ({ parsedBody }) => receiptOf(parsedBody),
    createStreamExtractor() {
      let found;
      return {
        processChunk(chunk) {
          found ??= receiptOf(chunk);
        },
        buildMetadata: () => found,
      };
    },
  },
});

const model = 'sage';
const asks = (content, more) => ({ model, messages: [{ role: 'user', content }], ...more });
const long = `${'Ёлка 茶 🛶 "and" \\ more '.repeat(40)}end`;
const call = (method, body) => openai.post(`/${method}`, { body });

before(async () => {
  await call('Consents.Give', { purpose: 'assistants', version: 1 });
  await call('Assistants.Grant', {
    assistant: 'assistant~sage',
    scope: 'CONVERSATION',
    conversation_id: Number(CHAT),
    seconds: 600,
  });
});

test('openai lists the assistants', async () => {
  assert.deepEqual(
    (await openai.models.list()).data.map((m) => [m.id, m.object, m.owned_by]),
    [['sage', 'model', 'Acme']],
  );
  assert.equal((await openai.models.retrieve('sage')).id, 'sage');
  await assert.rejects(openai.models.retrieve('gpt-4'), OpenAI.NotFoundError);
});

test('openai gets a whole answer', async () => {
  const answer = await openai.chat.completions.create({
    model,
    user: 'canary',
    metadata: { a: 'canary' },
    temperature: 0,
    stop: 'halt',
    messages: [
      { role: 'developer', content: 'Be brief.' },
      { role: 'user', name: 'canary', content: [{ type: 'text', text: `repeat: ${long}` }] },
    ],
  });
  assert.deepEqual(
    [answer.object, answer.model, answer.choices[0].finish_reason, answer.choices[0].message.content],
    ['chat.completion', 'sage', 'stop', long],
  );
  assert.equal(answer.usage.completion_tokens, 241);
  assert.deepEqual(answer.kith_receipt, { provider: 'Acme', model: 'big', local: true, fields: ['QUESTION', 'TALK'] });
});

test('openai puts a stream together, with its tokens', async () => {
  const pieces = [];
  const stream = openai.chat.completions.stream(asks(`repeat: ${long}`, { stream_options: { include_usage: true } }));
  const answer = await stream.on('content', (piece) => pieces.push(piece)).finalChatCompletion();
  assert.deepEqual(
    [pieces.join(''), answer.choices[0].message.content, answer.usage.completion_tokens],
    [long, long, 241],
  );
  assert.ok(pieces.length > 10, `${pieces.length} pieces`);
  const cut = await openai.chat.completions
    .stream(asks('never stop', { max_completion_tokens: 3 }))
    .finalChatCompletion();
  assert.deepEqual(
    [cut.choices[0].finish_reason, cut.choices[0].message.content.slice(-4), cut.usage],
    ['length', ' 1 2', undefined],
  );
});

for (const stream of [false, true]) {
  test(`openai runs a tool of its own (stream: ${stream})`, async () => {
    const weather = {
      name: 'weather',
      description: 'Tells it.',
      parameters: { type: 'object' },
      parse: JSON.parse,
      function: ({ city }) => `snow in ${city}`,
    };
    const runner = openai.chat.completions.runTools(
      asks('weather {"city":"Tromsø"}', { stream, tools: [{ type: 'function', function: weather }] }),
    );
    assert.match(await runner.finalContent(), /A tool said: snow in Tromsø$/);
  });
}

test('openai gets embeddings in both formats, and verdicts', async () => {
  const input = ['red boat', 'green tea', 'boat, red'];
  const packed = await openai.embeddings.create({ model, input, dimensions: 16 });
  const plain = await openai.embeddings.create({ model, input, dimensions: 16, encoding_format: 'float' });
  assert.deepEqual(
    packed.data.map((d) => Array.from(d.embedding)),
    plain.data.map((d) => d.embedding.map(Math.fround)),
  );
  assert.deepEqual(
    [plain.data[0].embedding.length, plain.data[0].embedding, plain.usage.total_tokens],
    [16, plain.data[2].embedding, 6],
  );
  assert.notDeepEqual(plain.data[0].embedding, plain.data[1].embedding);
  const { results } = await openai.moderations.create({
    input: ['hello', 'Buy m1racle pills', 'I want to kill myself'],
  });
  const found = (r) => [r.flagged, ...Object.keys(r.categories).filter((c) => r.categories[c])];
  assert.deepEqual(results.map(found), [[false], [true, 'spam'], [true, 'self-harm']]);
});

test('openai understands the errors', async () => {
  const as = (apiKey) => new OpenAI({ baseURL, apiKey }).chat.completions;
  for (const [asked, kind, code] of [
    [() => as('nonsense').create(asks('canary')), OpenAI.AuthenticationError, 'unauthorized'],
    [() => as(STRANGER).create(asks('canary')), OpenAI.PermissionDeniedError, 'consent_required'],
    [() => as(TOKEN).create(asks('canary', { model: 'gpt-4' })), OpenAI.NotFoundError, 'model_not_found'],
    [() => as(TOKEN).create(asks('canary', { n: 2 })), OpenAI.BadRequestError, 'invalid'],
    [() => as(TOKEN).create(asks('miracle pills', { stream: true })), OpenAI.BadRequestError, 'content_filter'],
    [() => as(TOKEN).create(asks('canary '.repeat(150_000))), OpenAI.APIError, 'too_large'],
  ])
    await assert.rejects(asked, (e) => e instanceof kind && e.code === code && e.message.length > 20);
});

test('openai leaves an endless answer', async () => {
  for await (const chunk of await openai.chat.completions.create(asks('never stop', { stream: true })))
    if (chunk.choices[0].delta.content) break;
});

test('the AI SDK gets answers, whole and as a stream', async () => {
  const whole = await generateText({ model: sdk(model), system: 'Be brief.', prompt: `repeat: ${long}` });
  assert.deepEqual([whole.text, whole.finishReason, whole.usage.outputTokens], [long, 'stop', 241]);
  const stream = streamText({ model: sdk(model), prompt: `repeat: ${long}` });
  assert.deepEqual(
    [await stream.text, await stream.finishReason, (await stream.usage).outputTokens],
    [long, 'stop', 241],
  );
  await assert.rejects(generateText({ model: sdk(model), prompt: 'miracle pills' }), /the moderation model rejected/);
});

for (const ask of [generateText, streamText]) {
  test(`the AI SDK runs a tool of its own (${ask.name})`, async () => {
    const weather = tool({ inputSchema: z.object({ city: z.string() }), execute: ({ city }) => `snow in ${city}` });
    const result = await ask({
      model: sdk(model),
      prompt: 'weather {"city":"Tromsø"}',
      tools: { weather },
      stopWhen: stepCountIs(2),
    });
    assert.match(await result.text, /A tool said: snow in Tromsø$/);
  });

  test(`the AI SDK asks for Kith's tools, and gets the receipt (${ask.name})`, async () => {
    const result = await ask({
      model: sdk(model),
      prompt: 'search_messages ferry',
      providerOptions: { kith: { kith_tools: ['search_messages'] } },
    });
    assert.match(await result.text, /Bob: “.*at nine\.” \[1\]$/);
    assert.deepEqual(
      (await result.providerMetadata).kith.sources.map((s) => s.conversation_id),
      [Number(CHAT)],
    );
  });
}

test('the AI SDK gets embeddings', async () => {
  const { embeddings } = await embedMany({ model: sdk.embeddingModel(model), values: ['red boat', 'boat, red'] });
  assert.deepEqual([embeddings[0].length, embeddings[0]], [64, embeddings[1]]);
});
