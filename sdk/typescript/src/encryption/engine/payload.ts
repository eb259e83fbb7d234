// The schemas of payloads and Olm events. Everything that another device sends passes through them.

import * as v from 'valibot';
import { binary, content, count, fileRef, refsOf, text } from './content.ts';
import { parseJson, utf8 } from './crypto.ts';
import { EngineError } from './errors.ts';

const maxPayloadBytes = 20 * 1024;
const maxReactions = 20;
const maxTimerSeconds = 366 * 86_400;

/** maxTargets limits the messages in one `delete` payload or repair request. */
export const maxTargets = 100;

const id = v.pipe(text(64), v.nonEmpty());
const emoji = v.pipe(text(32), v.regex(/^(?=.*[^\d#*])[\p{Emoji}\p{Emoji_Component}\p{Extended_Pictographic}]+$/u));
const seconds = v.optional(count(maxTimerSeconds), 0);
const list = <T extends v.GenericSchema>(item: T, longest: number) =>
  v.nullish(v.pipe(v.array(item), v.maxLength(longest)), []);

const fileKey = v.object({
  key: v.pipe(v.string(), v.regex(/^AGE-SECRET-KEY-1[0-9A-Z]{58}$/)),
  sha256: binary(32),
  bytes: v.optional(count(), 0),
  delete_token: v.optional(text(256)),
});

const payload = v.variant('type', [
  v.object({
    type: v.literal('message'),
    id,
    content,
    reply_to: v.optional(text(64)),
    forwarded: v.optional(v.boolean()),
    files: v.nullish(v.record(fileRef, fileKey)),
    at: v.optional(count()),
    ttl_seconds: v.optional(count(maxTimerSeconds)),
  }),
  v.object({ type: v.literal('edit'), id, target: id, content }),
  v.object({ type: v.literal('reaction'), id, target: id, emojis: list(emoji, maxReactions) }),
  v.object({ type: v.literal('invite'), id, pass: v.optional(binary(64)) }),
  v.object({ type: v.literal('accept'), id, pass: v.optional(binary(64)) }),
  v.object({ type: v.literal('start'), id }),
  v.object({ type: v.literal('ack'), id, through: v.optional(count(), 0) }),
  v.object({ type: v.literal('read'), id, target: id, at: v.optional(count()) }),
  v.object({ type: v.literal('open'), id, target: id, at: v.optional(count()) }),
  v.object({ type: v.literal('timer'), id, seconds }),
  v.object({ type: v.literal('delete'), id, targets: v.nullish(v.array(id), []) }),
  v.object({ type: v.literal('clear'), id }),
  v.object({ type: v.literal('close'), id }),
]);

export type Payload = v.InferOutput<typeof payload>;
export type PayloadOf<T extends Payload['type']> = Extract<Payload, { type: T }>;

/** parse returns the value if it matches a schema, and undefined otherwise. */
export function parse<T extends v.GenericSchema>(schema: T, value: unknown): v.InferOutput<T> | undefined {
  const result = v.safeParse(schema, value, { abortEarly: true });
  return result.success ? result.output : undefined;
}

/** parsePayload returns undefined for a payload that is invalid or has an unknown type. */
export function parsePayload(json: string): Payload | undefined {
  const parsed = utf8(json).length <= maxPayloadBytes ? parse(payload, parseJson(json)) : undefined;
  if (parsed?.type === 'message' && refsOf(parsed.content).some((ref) => !parsed.files?.[ref])) return undefined;
  return parsed;
}

/** encodePayload returns a payload as JSON. It throws if recipients would reject it or could not show it. */
export function encodePayload(value: object): string {
  if (utf8(JSON.stringify(value)).length > maxPayloadBytes) throw new EngineError('too_large', 'payload_too_large');
  const parsed = parsePayload(JSON.stringify(value));
  if (!parsed || ('content' in parsed && !Object.keys(parsed.content).length))
    throw new EngineError('invalid', 'encrypted_chat_unsupported');
  return JSON.stringify(parsed);
}

export const envelope = v.object({
  sender: v.pipe(text(256), v.nonEmpty()),
  content: v.looseObject({ algorithm: v.literal('m.olm.v1.curve25519-aes-sha2'), sender_key: v.string() }),
});

const committed = { payload: v.string(), key: v.pipe(binary(32), v.length(44)) };

export const megolmEvent = v.object({ type: v.literal('kith.message'), content: v.object(committed) });

export const olmEvent = v.variant('type', [
  v.object({ type: v.literal('m.room_key'), content: v.object({ room_id: v.string() }) }),
  v.object({
    type: v.literal('kith.repair'),
    content: v.object({ conversation_id: count(), seqs: list(count(), maxTargets) }),
  }),
  v.object({
    type: v.literal('kith.resend'),
    content: v.object({ conversation_id: count(), seq: count(), ...committed }),
  }),
  v.object({ type: v.literal('kith.retry') }),
  v.object({
    type: v.literal('kith.call'),
    content: v.object({
      conversation_id: count(),
      call_id: count(),
      from: count(),
      nonce: id,
      n: count(),
      fingerprints: v.optional(v.array(v.string())),
      data: v.optional(v.unknown()),
    }),
  }),
  v.object({
    type: v.literal('kith.secret'),
    content: v.object({ chat: id, n: v.optional(count(), 0), payload: v.looseObject({ type: v.string() }) }),
  }),
]);

export type OlmEvent = v.InferOutput<typeof olmEvent>;
export type OlmContent<T extends OlmEvent['type']> = Extract<OlmEvent, { type: T; content: unknown }>['content'];

/** identitySecrets is the plaintext of `secrets` in Keys.SetIdentity. */
export const identitySecrets = v.object({
  master_key: v.string(),
  self_signing_key: v.string(),
  user_signing_key: v.string(),
});

const crossSigningKey = v.object({ keys: v.record(v.string(), v.string()) });

/** publicKeyOf returns the only public key in a cross-signing key's JSON. Of several, the library might use another. */
export function publicKeyOf(json?: string): string | undefined {
  const keys = Object.values(parse(crossSigningKey, parseJson(json))?.keys ?? {});
  return keys.length === 1 ? keys[0] : undefined;
}
