// The parts of the tests that differ between Node and browsers: see browser.mjs.
// package.json maps #environment to this file.

import path from 'node:path';
import { createRequire } from 'node:module';
import { test as nodeTest } from 'node:test';
import { fileURLToPath } from 'node:url';
import WebSocket from 'ws';

export { afterEach } from 'node:test';
export { Centrifuge as JSONClient } from 'centrifuge';
export { Centrifuge as ProtobufClient } from 'centrifuge/build/protobuf';
export { default as protobuf } from 'protobufjs';

// caseTimeout is how long a case may take, in ms: it waits several times.
const caseTimeout = 100_000;

const repository = path.resolve(path.dirname(fileURLToPath(import.meta.url)), '../../..');
const library = path.dirname(createRequire(import.meta.url).resolve('protobufjs/package.json'));

// locate returns the path of an imported .proto file.
export const locate = (proto) => path.join(proto.startsWith('google/') ? library : repository, proto);

// control is the address at which the Go tests accept commands.
export const control = process.env.KITH_TEST_CONTROL;
if (!control) throw new Error('these cases are run by: go test ./test/clients -run TestNPM');

// transport contains client options: not every version of Node has a built-in
// WebSocket.
export const transport = { websocket: WebSocket };

export const test = (name, run) => nodeTest(name, { timeout: caseTimeout }, run);
