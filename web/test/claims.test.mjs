// The privacy policy claims that the web client keeps. See docs/claims.md.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { browserTest } from './browser-test.mjs';
import { answersCall, callIsOver, callPair, callScreen, callUser, startsCall } from './calls-fixture.mjs';
import { attaches, button, choosesInChatMenu, confirms, goes, picksFiles, setsTimer } from './encryption-actions.mjs';
import { deviceIs } from './encryption-fixture.mjs';
import { until } from './fixture.mjs';
import { sampleImage } from './samples.mjs';
import { Server } from './server.mjs';

const claims = readFileSync(new URL('../../internal/claims/claims.toml', import.meta.url), 'utf8').split('[[claim]]');

/** Each fault is a replacement in the client's minified scripts. */
const faults = {
  'call-not-verified': [/this\.#[\w$]+\(.mismatch.\)/g, 'void 0'],
  'document-not-encrypted': [/encrypted:[\w$]+(,secret:\{[^}]*bytes:([\w$]+)\.size)/, 'encrypted:$2$1'],
  'cover-ignored': [/body\?\.covered/, 'body?.never'],
  'capture-at-startup': [/^/, 'globalThis.early??=navigator.mediaDevices?.getUserMedia({audio:true});'],
  'microphone-left-on': [/\.getTracks\(\)/g, '.getVideoTracks()'],
};

/**
 * claimTest is like claimstest.Prove in Go, for a claim with one profile and no settings. `prepare` returns the user whose
 * browser gets the faults, and a function that returns a description if it sees the promise broken.
 */
function claimTest(id, prepare) {
  const claim = claims.find((text) => text.includes(`id = "${id}"`));
  const profiles = claim.match(/(?<=^sources\.)\w+/gm);
  assert.equal(profiles.length, 1);
  browserTest(`${id}: the claim holds under ${profiles}, and each fault breaks it`, async (fixture, t) => {
    fixture.server = await Server.startWithDefaults(profiles[0]);
    const [{ page }, observe] = await prepare(fixture);
    assert.equal(await observe(), undefined);
    for (const fault of JSON.parse(claim.match(/^faults = (.*)/m)[1])) {
      await page.route(/\/assets\/\w+\/(?!encryption-worker).*\.js$/, (route) => {
        const name = route.request().url().split('/').at(-1);
        const script = readFileSync(new URL(`../dist/assets/build/${name}`, import.meta.url), 'utf8');
        return route.fulfill({ contentType: 'text/javascript', body: script.replace(...faults[fault]) });
      });
      await page.reload();
      const broken = await observe(fault);
      assert.ok(broken, `the test does not detect the fault ${fault}`);
      t.diagnostic(`detected ${fault}: ${broken}`);
    }
  });
}

claimTest('calls-and-passport', async (fixture) => {
  const { ann, bob, talk } = await callPair(fixture);
  for (const person of [ann, bob]) await deviceIs(person, 'ready');
  // To listen in, a server must replace the fingerprint of Bob's certificate.
  const tamper = (frame) => frame.replace(/(?<=a=fingerprint:sha-256 )./g, (digit) => (digit === '0' ? '1' : '0'));
  await ann.context.routeWebSocket(/websocket/, (socket) => {
    socket.connectToServer().onMessage((frame) => socket.send(tamper(frame)));
  });
  await ann.page.reload();

  async function checkCall() {
    await goes(ann, `#/c/${talk}`);
    await ann.page.evaluate(() => {
      const apply = RTCPeerConnection.prototype.setRemoteDescription;
      RTCPeerConnection.prototype.setRemoteDescription = function (description) {
        globalThis.accepted = true;
        return apply.call(this, description);
      };
    });
    await startsCall(ann, 'Voice call');
    await answersCall(bob);
    const accepted = () => ann.page.evaluate(() => globalThis.accepted);
    await until(
      true,
      async () => (await accepted()) || (await callScreen(ann).getByText('Verification failed').count()) > 0,
    );
    if (await accepted()) return 'the browser accepted another certificate';
    await callIsOver(talk, ann, bob);
  }

  async function checkPassport() {
    const documents = async () => (await ann.call('Vault.List')).items?.filter(({ ref }) => ref) ?? [];
    const before = (await documents()).length;
    await goes(ann, '#/settings/encryption');
    const visa = { name: 'canary.txt', mimeType: 'text/plain', buffer: Buffer.from('canary') };
    await picksFiles(ann, visa, () => button(ann.page, 'Add document').click());
    await confirms(ann, 'Save');
    await until(before + 1, async () => (await documents()).length);
    for (const { name, ref } of await documents()) {
      const { data } = await ann.call('Vault.Get', { name });
      const { path } = await ann.call('Files.Link', { file: { ref } });
      const file = await fetch(ann.link.url + path);
      assert.equal(file.status, 200);
      if ((name + atob(data) + (await file.text())).includes('canary')) return 'the server has plain text';
    }
  }
  return [
    ann,
    async (fault) => (fault === 'call-not-verified' ? checkCall() : ((await checkPassport()) ?? checkCall())),
  ];
});

claimTest('covered-media', async (fixture) => {
  const [ann, bob] = [await fixture.person('Ann'), await fixture.person('Bob')];
  for (const person of [ann, bob]) await deviceIs(person, 'ready');
  await fixture.direct(ann, bob);
  await ann.opens('Bob');
  await choosesInChatMenu(ann, 'Start secret chat');
  await ann.page.getByText('Stored on only two devices').waitFor();
  await bob.row('Secret chat').click();
  await setsTimer(ann, '30 seconds');
  await attaches(ann, await sampleImage('cove', 80, 50));
  await confirms(ann, 'Send');
  const photo = bob.log.locator('img[src^="blob:"]');
  async function observe() {
    await button(bob.log, 'Photo: Tap to view').or(photo).first().waitFor();
    if (await photo.count()) return 'the photo is visible';
  }
  return [bob, observe];
});

claimTest('device-permissions', async (fixture) => {
  const { server, number } = fixture;
  for (const id of ['ann', 'bob'])
    await server.call(server.token(`${id}-${number}`, 'another'), 'Ages.Declare', {
      birth_date: '1990-01-01',
      country: 'US',
    });
  const ann = await callUser(fixture, 'Ann');
  await fixture.direct(ann, await fixture.apiUser('Bob'));
  await ann.page.reload(); // The page now records captured tracks from its start.
  const tracks = () =>
    ann.page.evaluate(() => globalThis.capturedTracks.map((t) => `${t.kind} ${t.readyState}`).join());
  async function observe() {
    await ann.opens('Bob');
    await attaches(ann, await sampleImage('cove', 80, 50));
    await confirms(ann, 'Close');
    if (await tracks()) return 'a device was used before the user asked for it';
    await button(ann.page, 'Record voice message').click();
    await ann.page.getByRole('timer').filter({ hasNotText: '0:00' }).waitFor(); // The timer appears before recording starts.
    await ann.page.evaluate(() => {
      const { stop } = MediaRecorder.prototype;
      MediaRecorder.prototype.stop = function () {
        this.addEventListener('stop', () => Object.assign(globalThis, { stopped: true }));
        stop.call(this);
      };
    });
    await ann.page.keyboard.press('Escape');
    await until(true, () => ann.page.evaluate(() => globalThis.stopped));
    if ((await tracks()) !== 'audio ended') return `after one recording, the tracks are ${await tracks()}`;
    if ((await ann.call('Files.List')).files) return 'a canceled photo or recording was uploaded';
  }
  return [ann, observe];
});
