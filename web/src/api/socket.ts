// API calls and connection state, from the app's SDK instance.

import { core } from './core.ts';

export { KithError, type Method, type Problem, type Reply, type Request } from '@kith/sdk';
export { codeExpired, codeSignedOut } from '@kith/sdk/core';
export { deviceInfo, toApiError } from './core.ts';

export const { call, callServer, closeCode, connected, disconnect, socket, watchPerson } = core.connection;
