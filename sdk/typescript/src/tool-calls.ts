// Helpers for showing an assistant's tool calls.

import type { ToolCall } from './types.ts';

/** Matches invisible and bidirectional characters. */
const hidden = /[\p{Cf}\p{Default_Ignorable_Code_Point}\u2028\u2029]/gu;

const escapeUnit = (unit: string): string => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`;

/**
 * visibleArguments returns a call's arguments for display. It escapes the characters that could hide or reorder a part
 * of them, which leaves the value of the JSON unchanged.
 */
export const visibleArguments = (call: ToolCall): string =>
  (call.arguments ?? '').replace(hidden, (char) => char.split('').map(escapeUnit).join(''));
