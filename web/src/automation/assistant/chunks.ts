// Pure functions that assemble an answer from streamed chunks.

import type { AnswerChunk } from '@kith/sdk/types';

/** PartialAnswer is an answer that is still streaming. */
export interface PartialAnswer {
  question: number;
  assistant: string;
  asker?: string;
  attempt: number;
  text: string; // The contiguous prefix received so far.
  length: number; // The known length on the server, in UTF-16 code units.
}

/** applyChunk merges a chunk into an answer. It tolerates lost, duplicate, late and overlapping chunks. */
export function applyChunk(answer: PartialAnswer, { attempt = 0, offset = 0, text = '' }: AnswerChunk): PartialAnswer {
  if (attempt < answer.attempt) return answer;
  const now = attempt > answer.attempt ? { ...answer, attempt, text: '', length: 0 } : answer;
  const more = offset <= now.text.length ? text.slice(now.text.length - offset) : '';
  return { ...now, text: now.text + more, length: Math.max(now.length, offset + text.length) };
}

export const hasGap = (answer: PartialAnswer) => answer.text.length < answer.length;
