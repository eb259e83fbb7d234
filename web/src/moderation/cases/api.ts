// API calls for cases. They also work for suspended users, who cannot open a WebSocket.

import { httpCall } from '../../api/http.ts';
import { call, closeCode, type Method, type Reply, type Request } from '../../api/socket.ts';
import type { Case, CaseDecisionOutcome, CaseEntry } from '@kith/sdk/types';

/** request calls a method over the WebSocket, or over HTTP if the server has refused the connection. */
export const request = <M extends Method>(method: M, body: Request<M>): Promise<Reply<M>> =>
  closeCode.peek() ? httpCall(method, body) : call(method, body);

export interface LoadedCase {
  case: Case;
  entries: CaseEntry[];
  outcomes: CaseDecisionOutcome[];
}

/** fetchCase returns a case with all of its entries. The server limits their number. */
export async function fetchCase(case_id: number, review = false): Promise<LoadedCase> {
  const entries: CaseEntry[] = [];
  for (let cursor = ''; ;) {
    const page = await request('Cases.Get', { case_id, review, cursor });
    for (const { evidence } of page.entries ?? []) {
      // In a secret chat, the sender chooses the time. Formatting an invalid date would throw.
      if (evidence && Number.isNaN(new Date(evidence.sent_at ?? 0).getTime())) evidence.sent_at = undefined;
    }
    entries.push(...(page.entries ?? []));
    if (!page.cursor) return { case: page.case!, entries, outcomes: page.outcomes ?? [] };
    cursor = page.cursor;
  }
}
