// How pieces make the text of an answer. These functions change nothing.

import type { AnswerChunk } from '../api/types.gen.ts';

/** PartialAnswer is an answer that has not ended. */
export interface PartialAnswer {
  question: number;
  assistant: string;
  asker?: string;
  attempt: number;
  text: string; // From its beginning, without gaps.
  length: number; // How much the server is known to have, in UTF-16 units.
}

/** applyChunk is an answer when a piece has come. Pieces may be lost, repeated, late, or overlap. */
export function applyChunk(answer: PartialAnswer, { attempt = 0, offset = 0, text = '' }: AnswerChunk): PartialAnswer {
  if (attempt < answer.attempt) return answer;
  const now = attempt > answer.attempt ? { ...answer, attempt, text: '', length: 0 } : answer;
  const more = offset <= now.text.length ? text.slice(now.text.length - offset) : '';
  return { ...now, text: now.text + more, length: Math.max(now.length, offset + text.length) };
}

export const hasGap = (answer: PartialAnswer) => answer.text.length < answer.length;
