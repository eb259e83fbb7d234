import { httpCall } from '../../api/http.ts';
import { request } from './api.ts';

/**
 * findUser returns the ID of the user that privacy staff have named by @username, email address or phone number.
 * It returns any other input unchanged, because a user ID can have any form.
 */
export async function findUser(input: string): Promise<string> {
  let lookup: Promise<{ user_id?: string }> | undefined;
  if (input.startsWith('@')) lookup = request('Profiles.Find', { username: input.slice(1) });
  else if (/^\+|@/.test(input)) lookup = httpCall('Credentials.FindUser', { address: input });
  return (await lookup?.catch(() => undefined))?.user_id ?? input;
}
