// Calls between real browsers. src/messaging/calls/*.test.ts covers races and timeouts.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { get } from 'node:http';
import { text } from 'node:stream/consumers';
import { browserTest } from './browser-test.mjs';
import {
  answersCall,
  callIsOver,
  callPair,
  callScreen,
  callStatusIs,
  callUser,
  decodesMedia,
  incomingCall,
  mediaStats,
  pressesInCall,
  releasesMedia,
  startsCall,
} from './calls-fixture.mjs';
import { Cluster } from './cluster.mjs';
import { until } from './fixture.mjs';

const allDecode = (people, options) =>
  Promise.all(people.map((p) => decodesMedia(p, { peers: people.length - 1, ...options })));

browserTest(
  'calls: a relayed video call rings in two tabs, hides addresses, and ends with its tab',
  async (fixture) => {
    const { ann, bob, talk } = await callPair(fixture);
    const otherTab = { page: bob.page };
    await startsCall(ann);
    await incomingCall(otherTab).waitFor();
    await bob.opensApp();
    assert.deepEqual(await mediaStats(ann), [], 'a connection was opened before the answer');
    await answersCall(bob);
    await incomingCall(otherTab).waitFor({ state: 'detached' });
    await allDecode([ann, bob]);
    for (const person of [ann, bob]) assert.deepEqual((await mediaStats(person))[0].remoteTypes, ['relay']);

    await bob.closesPage();
    await callIsOver(talk, ann);
    await ann.log.getByText('Outgoing call').waitFor();
  },
);

browserTest('calls: contacts connect directly, and add video to a voice call', async (fixture) => {
  const { ann, bob, talk } = await callPair(fixture);
  await ann.call('Contacts.Save', { user_id: bob.id, first_name: bob.name });
  await bob.call('Contacts.Save', { user_id: ann.id, first_name: ann.name });
  await startsCall(ann, 'Voice call');
  await answersCall(bob);
  await allDecode([ann, bob], { video: false });
  await until(true, async () => ['host', 'prflx'].includes((await mediaStats(ann))[0].path));
  assert.equal((await mediaStats(ann))[0].video, 0);

  await pressesInCall(ann, 'Turn camera on');
  await pressesInCall(bob, 'Share screen');
  await allDecode([ann, bob]);
  await pressesInCall(bob, 'Hang up');
  await callIsOver(talk, ann, bob);
});

browserTest('calls: a group call is a mesh that outlasts its caller', async (fixture) => {
  const [ann, bob, cat] = await Promise.all(['Ann', 'Bob', 'Cat'].map((name) => callUser(fixture, name)));
  const group = await fixture.group('Crew', ann, bob, cat);
  await ann.opens('Crew');
  await startsCall(ann);
  await Promise.all([answersCall(bob), answersCall(cat)]);
  await allDecode([ann, bob, cat]);
  const videoLimits = () =>
    globalThis.peerConnections.map((pc) => pc.getSenders()[1].getParameters().encodings[0].maxBitrate);
  for (const { page } of [ann, bob, cat]) await until([900_000, 900_000], () => page.evaluate(videoLimits));

  await pressesInCall(ann, 'Hang up');
  await releasesMedia(ann);
  await allDecode([bob, cat]);
  await pressesInCall(bob, 'Hang up');
  await callIsOver(group, bob, cat);
});

browserTest('calls: a user who answers without a microphone listens, and can unmute later', async (fixture) => {
  const [ann, bob] = [await callUser(fixture, 'Ann'), await callUser(fixture, 'Bob', { permissions: [] })];
  const talk = await fixture.direct(ann, bob);
  await ann.opens('Bob');
  await startsCall(ann);
  await answersCall(bob);
  await decodesMedia(bob);
  await callScreen(bob).getByText('Allow microphone access').waitFor();
  await callScreen(ann).getByRole('img', { name: 'Microphone off' }).waitFor();
  await fixture.screenshot(bob, 'call-listening');
  await callScreen(bob).getByRole('button', { name: 'Devices', disabled: true }).waitFor(); // There is none to choose.
  await bob.context.grantPermissions(['microphone']);
  await pressesInCall(bob, 'Unmute');
  await decodesMedia(ann, { video: false });
  await pressesInCall(bob, 'Hang up');
  await callIsOver(talk, ann, bob);
});

async function metricsOf(node) {
  const [reply] = await once(get({ socketPath: `${node.dir}/data/operator.sock`, path: '/metrics' }), 'response');
  return text(reply);
}

browserTest('calls: media resumes on another node when the relay is killed', async (fixture) => {
  const cluster = (fixture.server = await Cluster.start());
  await cluster.grows();
  const { ann, bob, talk } = await callPair(fixture);
  await startsCall(ann);
  await answersCall(bob);
  await allDecode([ann, bob]);

  const metrics = await Promise.all(cluster.nodes.map(metricsOf));
  const relay = cluster.nodes[metrics.findIndex((m) => /^kith_relay_allocations [1-9]/m.test(m))];
  for (const person of [ann, bob]) {
    person.link.wasDown = true;
    person.refusals.push(503, 504);
  }
  await cluster.ends(relay, 'SIGKILL');
  await callStatusIs(bob, 'Reconnecting');
  await allDecode([ann, bob]);
  await callStatusIs(bob, /Connected/);
  await pressesInCall(ann, 'Hang up');
  await callIsOver(talk, ann, bob);
});
