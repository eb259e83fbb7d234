// Whether somebody can have a username. The server knows the rules, and says them.

import type { ApiError } from '../api/socket.ts';

export type Availability =
  | { is: 'empty' | 'mine' | 'free' | 'taken' }
  | { is: 'wrong'; why: string }
  | { is: 'unknown' }; // There is no connection.

/** checkUsername asks who has a name. */
export async function checkUsername(
  name: string,
  me: string,
  find: (username: string) => Promise<{ user_id?: string }>,
): Promise<Availability> {
  if (!name) return { is: 'empty' };
  try {
    return { is: (await find(name)).user_id === me ? 'mine' : 'taken' };
  } catch (e) {
    const { code, message } = e as ApiError;
    return code === 'not_found'
      ? { is: 'free' }
      : code === 'invalid'
        ? { is: 'wrong', why: message }
        : { is: 'unknown' };
  }
}

/** debounceLatest calls back with the answer to the last question only, and asks when there was no other for a moment. */
export function debounceLatest<Q, A>(ask: (question: Q) => Promise<A>, answered: (answer: A) => void, moment: number) {
  let last = 0;
  return (question: Q) => {
    const mine = ++last;
    setTimeout(async () => {
      if (mine !== last) return;
      const answer = await ask(question);
      if (mine === last) answered(answer);
    }, moment);
  };
}
