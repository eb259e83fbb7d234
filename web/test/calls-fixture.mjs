// Helpers for tests of calls. The devices are fake, but the permissions are real: --use-fake-ui-for-media-stream
// would hide a wrong Permissions-Policy.

import { until } from './fixture.mjs';

export const callPermissions = { permissions: ['microphone', 'camera'] };

/** instrument runs in a page. It records connections and captured tracks, and keeps video cheap to encode. */
function instrument() {
  if (!navigator.mediaDevices || globalThis.peerConnections) return;
  Object.assign(globalThis, { peerConnections: [], capturedTracks: [] });
  globalThis.RTCPeerConnection = class extends RTCPeerConnection {
    constructor(configuration) {
      super(configuration);
      globalThis.peerConnections.push(this);
    }
  };
  const { clone } = MediaStreamTrack.prototype;
  MediaStreamTrack.prototype.clone = function () {
    globalThis.capturedTracks.push(clone.call(this));
    return globalThis.capturedTracks.at(-1);
  };
  const tinyVideo = { width: 160, height: 90, frameRate: 5 };
  const capture = navigator.mediaDevices.getUserMedia.bind(navigator.mediaDevices);
  navigator.mediaDevices.getUserMedia = async ({ audio, video }) => {
    const stream = await capture({
      audio: audio && { ...audio, echoCancellation: false, noiseSuppression: false, autoGainControl: false },
      video: video && { ...video, ...tinyVideo },
    });
    globalThis.capturedTracks.push(...stream.getTracks());
    return stream;
  };
  // No test can operate the screen picker, but a flag accepts a request for the current tab.
  const share = navigator.mediaDevices.getDisplayMedia.bind(navigator.mediaDevices);
  navigator.mediaDevices.getDisplayMedia = async () => {
    const stream = await share({ video: tinyVideo, preferCurrentTab: true });
    globalThis.capturedTracks.push(...stream.getTracks());
    return stream;
  };
}

/** prepareForCalls lets the checks below observe a user's current and future pages. */
export async function prepareForCalls(person) {
  await person.context.addInitScript(instrument);
  await person.page.evaluate(instrument);
  return person;
}

/** callUser is like fixture.person, with a microphone and a camera. */
export const callUser = async (fixture, name, settings) =>
  prepareForCalls(await fixture.person(name, { ...callPermissions, ...settings }));

/** callPair returns Ann and Bob, with their chat open. They are not contacts, so their calls are relayed. */
export async function callPair(fixture) {
  const [ann, bob] = [await callUser(fixture, 'Ann'), await callUser(fixture, 'Bob')];
  const talk = await fixture.direct(ann, bob);
  await ann.opens('Bob');
  await bob.opens('Ann');
  return { ann, bob, talk };
}

export const callScreen = ({ page }) => page.getByRole('dialog', { name: 'Call', exact: true });
export const incomingCall = ({ page }) => page.getByRole('alertdialog', { name: /^Incoming/ });

const click = (within, name) => within.getByRole('button', { name, exact: true }).click();

export const startsCall = ({ page }, button = 'Video call') => click(page, button);
export const answersCall = (person, button = 'Answer') => click(incomingCall(person), button);
export const pressesInCall = (person, button) => click(callScreen(person), button);
export const callStatusIs = (person, hasText) => callScreen(person).getByRole('status').filter({ hasText }).waitFor();

/** mediaStats returns each open connection's counters of decoded media, and its candidate types. */
export const mediaStats = ({ page }) =>
  page.evaluate(() => {
    const open = globalThis.peerConnections.filter((pc) => pc.signalingState !== 'closed');
    return Promise.all(
      open.map(async (pc) => {
        const stats = await pc.getStats();
        const all = [...stats.values()];
        const inbound = (kind) => all.find((s) => s.type === 'inbound-rtp' && s.kind === kind);
        const pair = stats.get(all.find((s) => s.type === 'transport')?.selectedCandidatePairId);
        return {
          audio: inbound('audio')?.totalAudioEnergy ?? 0, // It grows only while sound is decoded and played.
          video: inbound('video')?.framesDecoded ?? 0,
          path: stats.get(pair?.localCandidateId)?.candidateType,
          relayProtocol: stats.get(pair?.localCandidateId)?.relayProtocol,
          remoteTypes: [...new Set(pc.remoteDescription?.sdp.match(/(?<= typ )\w+/g))],
        };
      }),
    );
  });

/** decodesMedia waits until a user decodes new audio, and by default video, from each peer of a mesh. */
export async function decodesMedia(person, { peers = 1, video = true } = {}) {
  let before;
  await until(peers, async () => (before = await mediaStats(person)).length);
  await until(Array(peers).fill({ audio: true, video }), async () =>
    (await mediaStats(person)).map((now, i) => ({
      audio: now.audio > before[i].audio + 0.001,
      video: video && now.video > before[i].video + 1,
    })),
  );
}

/** releasesMedia waits until a user's page has no open connection, microphone or camera. */
export const releasesMedia = ({ page }) =>
  until([], () =>
    page.evaluate(() => [
      ...globalThis.peerConnections.filter((pc) => pc.signalingState !== 'closed').map(() => 'connection'),
      ...globalThis.capturedTracks.filter((track) => track.readyState === 'live').map((track) => track.kind),
    ]),
  );

/** callIsOver waits until the server has no call in a conversation, and the users have released their devices. */
export async function callIsOver(conversation_id, ...people) {
  await until(undefined, async () => (await people[0].call('Calls.Get', { conversation_id })).call);
  for (const person of people) await releasesMedia(person);
}
