// The package's entry point in Node. Node 20 has no global WebSocket.

import WebSocket from 'ws';
import { platform } from '../platform.ts';

platform.websocket = WebSocket;

export * from '../index.ts';
