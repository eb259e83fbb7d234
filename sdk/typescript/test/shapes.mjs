// The shapes of the API's replies and events, read from the generated types.

import { readFile } from 'node:fs/promises';

const source = (await readFile(new URL('../src/types.gen.ts', import.meta.url), 'utf8')).replace(/\/\*\*.*?\*\//gs, '');

const fieldsIn = (body) =>
  Object.fromEntries([...body.matchAll(/^ +'?([\w.]+)'?\??: (.+);$/gm)].map((m) => m.slice(1)));

/** messages has the fields and their types, by message name. */
export const messages = Object.fromEntries(
  [...source.matchAll(/^export interface (\w+) \{\n(.*?)^\}/gms)].map(([, name, body]) => [name, fieldsIn(body)]),
);
messages.Event = { type: 'string', seq: 'number', at: 'number', by: 'string', channel: 'string', body: 'object' };

/** enums has the values, by enum name. */
export const enums = Object.fromEntries(
  [...source.matchAll(/^export type (\w+) =([\s|]*'[^;]*);/gm)].map(([, name, body]) => [name, body.match(/\w+/g)]),
);

/** methods has the names of the request and the reply, by method. */
export const methods = Object.fromEntries(
  Object.entries(messages.Methods).map(([method, types]) => [method, types.match(/\w+/g)]),
);

/** walk calls `visit` with each message in a value of a type, innermost first. */
export function walk(value, type, visit) {
  if (!value || typeof value !== 'object') return;
  if (type.endsWith('[]')) for (const item of Object.values(value)) walk(item, type.slice(0, -2), visit);
  if (!messages[type]) return;
  if (type === 'Event') walk(value.body, messages.Events[value.type] ?? '', visit);
  for (const [field, fieldType] of Object.entries(messages[type])) walk(value[field], fieldType, visit);
  visit(value, type);
}
