// Routes the API calls of encrypted chats to the engine.

import type { Core } from '../core.ts';
import { createAndPin, staysOnDevice, type ChatRequest } from '../encrypted-calls.ts';
import type { Invoke } from './state.ts';

/** These methods also apply to local history, which can be older than the server's. */
const deletesForMe = /^Messages\.(Delete|ClearHistory)$/;

/** In these methods, a conversation only shows how the caller knows another user. */
const aboutPeople = /^(People\.|Profiles\.|Directs\.Open)/;

/** The engine corrects the server's replies to these methods, so that they show who can read a group. */
const aboutMembers = /^Groups\.(Members|GetMembers|Get|Activity|Remove)$/;

/** createRoute returns a route hook. `hasEngine` is false if the engine cannot run on this device. */
export function createRoute(core: Core, invoke: Invoke, hasEngine = true) {
  const { connection, encrypted } = core;
  const verify = hasEngine ? (id: number, peer?: string) => invoke('verifyCreated', [id, peer]) : undefined;
  return (method: string, request: ChatRequest): Promise<unknown> | undefined => {
    const { conversation_id: chat = 0, ...rest } = request;
    if (chat < 0 && aboutPeople.test(method)) return connection.call(method as 'People.Get', rest as never);
    // The engine refuses the methods that it does not implement.
    if (staysOnDevice(method, request, encrypted.has)) return invoke('call', [method, request]);
    if (hasEngine && encrypted.has(chat) && aboutMembers.test(method))
      return invoke('callGroup', [method, { ...request, conversation_id: Number(chat) }]);
    if (hasEngine && encrypted.has(chat) && deletesForMe.test(method))
      return invoke('hide', [request]).then(() => connection.callServer(method as 'Messages.Delete', request as never));
    return createAndPin(core, method, request, verify);
  };
}
