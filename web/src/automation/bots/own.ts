import type { ListBotsResponse } from '@kith/sdk/types';
import { userResource } from '../../store/resource.ts';

/** ownBots holds the user's bots, and whether the server has bots turned on. It is undefined until loaded. */
export const ownBots = userResource<ListBotsResponse | undefined>({
  key: 'bots',
  initial: undefined,
  fetcher: (call) => call('Bots.List', {}),
  apply: (list, { method, request }) =>
    method === 'Bots.Delete' ? { ...list, bots: list?.bots?.filter((b) => b.bot_id !== request.bot_id) } : list,
  events: ['OwnBotsChanged'],
});
