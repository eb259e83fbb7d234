// Calls in an encrypted chat, with real Olm and a server that tampers with signaling.

import assert from 'node:assert/strict';
import { browserTest } from './browser-test.mjs';
import {
  answersCall,
  callIsOver,
  callPair,
  callScreen,
  callStatusIs,
  decodesMedia,
  pressesInCall,
  startsCall,
} from './calls-fixture.mjs';
import { deviceIs, encryptDirects, engine, useEncryption } from './encryption-fixture.mjs';

/** watchDescriptions runs in a page. It counts the remote descriptions that are applied. */
function watchDescriptions() {
  const apply = RTCPeerConnection.prototype.setRemoteDescription;
  globalThis.descriptions = 0;
  RTCPeerConnection.prototype.setRemoteDescription = function (description) {
    globalThis.descriptions++;
    return apply.call(this, description);
  };
}

browserTest('calls: an altered fingerprint or a changed identity ends a call in an encrypted chat', async (fixture) => {
  await useEncryption(fixture, encryptDirects);
  const { ann, bob, talk } = await callPair(fixture);
  for (const person of [ann, bob]) await deviceIs(person, 'ready');

  // The server always tells Ann that verification is optional.
  let tamper = (frame) => frame;
  await ann.context.routeWebSocket(/websocket/, (socket) => {
    const downgrade = (frame) => frame.replaceAll('"verification_required":true', '"verification_required":false');
    socket.connectToServer().onMessage((frame) => socket.send(tamper(downgrade(frame))));
  });
  await ann.page.reload();
  await ann.page.evaluate(watchDescriptions);

  const call = async () => {
    await startsCall(ann, 'Voice call');
    await answersCall(bob);
  };
  const fails = async () => {
    await call();
    await callStatusIs(ann, 'Verification failed');
    await callStatusIs(bob, 'Call failed');
    await callIsOver(talk, ann, bob);
    assert.equal(await ann.page.evaluate(() => globalThis.descriptions), 0);
    await pressesInCall(bob, 'Close');
  };

  tamper = (frame) => frame.replace(/(?<=a=fingerprint:sha-256 )./g, (digit) => (digit === '0' ? '1' : '0'));
  await fails();
  await pressesInCall(ann, 'Close');

  tamper = (frame) => frame;
  await engine(bob, 'resetIdentity');
  await fails();
  await pressesInCall(ann, 'View safety number');
  const accept = ann.page.getByRole('dialog', { name: 'Safety number' }).getByRole('button', { name: 'Accept' });
  await accept.click();
  await accept.waitFor({ state: 'hidden' });
  await ann.page.keyboard.press('Escape');

  await call();
  for (const person of [ann, bob]) {
    await callScreen(person).getByText('Verified connection').waitFor();
    await decodesMedia(person, { video: false });
  }
  await pressesInCall(ann, 'Hang up');
  await callIsOver(talk, ann, bob);
  await ann.sees('Outgoing call');
  await bob.sees('Incoming call');
});
