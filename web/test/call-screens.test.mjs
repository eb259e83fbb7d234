// The call screens. calls.test.mjs tests the connections behind them.

import assert from 'node:assert/strict';
import { accessibilityViolations, axe } from './accessibility.test.mjs';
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
  pressesInCall,
  startsCall,
} from './calls-fixture.mjs';
import { until } from './fixture.mjs';

const button = (within, name) => within.getByRole('button', { name, exact: true });
const tile = (person, name) => callScreen(person).getByRole('listitem', { name });
const showsVideo = (within) =>
  until(true, () => within.locator('video').evaluate((v) => v.videoWidth > 0 && !v.paused));

/** inspector returns a function that checks the accessibility of a user's screen, and captures it. */
async function inspector(fixture, person) {
  await person.context.addInitScript({ path: axe });
  await person.page.reload();
  return async (name) => {
    assert.deepEqual(await person.page.evaluate(accessibilityViolations), [], name);
    await fixture.screenshot(person, `call-${name}`);
  };
}

browserTest(
  'call screens: answer while typing, mute, change the microphone, and chat while minimized',
  async (fixture) => {
    const { ann, bob, talk } = await callPair(fixture);
    const inspect = await inspector(fixture, bob);
    await bob.begins('one');
    await startsCall(ann);
    await incomingCall(bob).getByText('Ann').waitFor();
    await bob.page.keyboard.type(' moment\n'); // Must neither answer nor decline.
    await inspect('incoming');
    await answersCall(bob);
    await showsVideo(tile(bob, 'Ann'));
    await pressesInCall(ann, 'Mute');
    await tile(bob, 'Ann').getByRole('img', { name: 'Microphone off' }).waitFor();
    await inspect('video');
    await pressesInCall(ann, 'Unmute');

    await pressesInCall(bob, 'Devices');
    await bob.page.getByRole('radio', { name: 'Fake Audio Input 2' }).click();
    await until('Fake Audio Input 2', () => bob.page.evaluate(() => globalThis.capturedTracks.at(-1).label));
    await bob.page.getByRole('radio', { name: 'Fake Audio Output 2' }).click();
    await until(true, () => bob.page.locator('audio').evaluate((audio) => audio.sinkId !== ''));
    await inspect('devices');
    await button(bob.page, 'Close').click();

    await bob.page.keyboard.press('Escape');
    const bar = bob.page.getByRole('region', { name: 'Call', exact: true });
    await showsVideo(bar);
    await bob.writes('Here is the address');
    await decodesMedia(bob);
    await inspect('minimized');
    await bar.getByRole('button', { name: 'Return to call' }).click();
    await pressesInCall(bob, 'Hang up');
    await callScreen(ann).waitFor({ state: 'detached' });
    await ann.sees('Here is the address');
    await ann.sees('Outgoing call');
    await bob.sees('Incoming call');
    await callIsOver(talk, ann, bob);
  },
);

browserTest('call screens: call back after a missed call, and join a group call late', async (fixture) => {
  const [ann, bob, cat] = [await callUser(fixture, 'Ann'), await fixture.apiUser('Bob'), await fixture.apiUser('Cat')];
  const talk = await fixture.direct(ann, bob);
  const group = await fixture.group('Sunday paddle', bob, ann, cat);
  const inspect = await inspector(fixture, ann);
  const join = (person, conversation_id, ring) => person.call('Calls.Join', { conversation_id, ring });
  const leave = async (person, conversation_id, reason) => {
    const { call } = await person.call('Calls.Get', { conversation_id });
    await person.call('Calls.Leave', { conversation_id, call_id: call.call_id, reason });
  };

  await join(bob, talk);
  await incomingCall(ann).waitFor();
  await leave(bob, talk, 'HANG_UP');
  await ann.row('Missed call').click();
  await button(ann.log, 'Call back').click();
  await callStatusIs(ann, 'Calling…');
  await inspect('ringing');
  await leave(bob, talk, 'BUSY');
  await callStatusIs(ann, 'Busy');
  await inspect('busy');
  await pressesInCall(ann, 'Close');
  await ann.sees('Unanswered call');
  await inspect('records');

  await join(bob, group, [cat.id]);
  await join(cat, group);
  await ann.opens('Sunday paddle');
  await button(ann.page, 'Join call').waitFor();
  await inspect('join');
  await button(ann.page, 'Join call').click();
  for (const name of ['Bob', 'Cat', 'You']) await tile(ann, name).waitFor();
  await inspect('group');
  await pressesInCall(ann, 'Hang up');
  await button(ann.page, 'Join call').waitFor();
  await leave(bob, group, 'HANG_UP');
  await ann.sees('Group call');
  await button(ann.page, 'Join call').waitFor({ state: 'detached' });
});

browserTest('call screens: choose whom to ring in a big group', async (fixture) => {
  const [ann, bob] = [await callUser(fixture, 'Ann'), await fixture.apiUser('Bob')];
  const others = await Promise.all(Array.from({ length: 15 }, (_, i) => fixture.apiUser(`Singer${i}`)));
  const conversation_id = await fixture.group('Choir', ann, bob, ...others);
  await ann.opens('Choir');
  await button(ann.page, 'Voice call').click();
  const picker = ann.page.getByRole('dialog', { name: 'Ring up to 16 members' });
  await picker.getByText('Bob', { exact: true }).click();
  await fixture.screenshot(ann, 'call-choose');
  await button(picker, 'Voice call').click();
  await callStatusIs(ann, 'Calling…');
  const { call } = await bob.call('Calls.Get', { conversation_id });
  assert.deepEqual(
    call.participants.map((p) => p.user_id),
    [ann.id, bob.id],
  );
  await pressesInCall(ann, 'Hang up');
});
