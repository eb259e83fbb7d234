// Splits the browser tests into the tiers "smoke", "rest" and "nightly".

import assert from 'node:assert/strict';

/** One main path per area, identified by the start of the test's name. None of these needs aiosmtpd. */
const smokeTests = {
  accessibility: 'one writes, edits and answers by keyboard alone',
  accounts: 'an account with a password is linked to another service',
  albums: 'two people fill an album',
  assistant: 'somebody agrees, lets an assistant read a chat',
  bots: 'bots: a user creates a bot',
  calls: 'calls: a relayed video call',
  cases: 'cases: a moderator clears the queue',
  catchup: 'what was missed is quoted with its reasons',
  console: 'in the console an operator',
  drafts: 'a draft outlasts a reload',
  encryptionScreens: 'encryption screens: a secret chat carries text',
  feed: 'somebody finds a tribe by a word',
  files: 'files: pictures that are chosen, pasted and dropped arrive',
  firstDay: 'the first day works in Chromium under standard',
  groups: 'a group is made with whom one knows',
  history: 'who reads old messages and writes',
  location: 'a location is sent as a message',
  meetups: 'an event has two seats for three people',
  messaging: 'edits, read marks, reactions, typing and deletions',
  nearby: 'nearby: three people find each other by area',
  offline: 'what was written without a network is sent once',
  people: 'two people become friends',
  polls: 'people vote, see how the vote stands',
  profiles: 'a new name is there for others at once',
  push: 'a notification appears with the tab closed',
  roles: 'roles: a moderator is made',
  rooms: 'three people talk in a room',
  search: 'a word is found and leads to its message',
  translate: 'translate: a message is translated after the person has agreed',
  tribes: 'three people found a tribe',
};

/** Slow variants of tests that CI runs: other languages and themes, and rare sequences of network failures. */
const nightlyTests = [
  /^the first visit loads .* in Chinese$/,
  /^no screen has a barrier .*(in Chinese|mirrored)$/,
  /^encrypted chats leak no word .* in WebKit/,
  /^scrolling up 5,000 messages/,
  /^the reader keeps their place if the network goes again/,
  /^unread messages that cannot be fetched stay unread for who has scrolled/,
  /^what was read without a network in a second tab/,
  /^after a start without a network, votes/,
  /^a chat stops at what was missed without a network/,
  /^an old part .* without a network/,
  /^without a network, all unread messages/,
];

/** selectShard returns one shard of the tests, such as "2/6", or all tests if no shard is given. */
export function selectShard(tests, shard = '1/1') {
  const [index, count] = shard.split('/').map(Number);
  assert.ok(index >= 1 && index <= count, `SHARD is "${shard}", want one such as "2/6"`);
  return tests.filter((_, i) => i % count === index - 1);
}

/** selectTier returns the tests of a tier, or all tests if no tier is given. */
export function selectTier(tests, tier) {
  const smoke = Object.values(smokeTests).map((prefix) => {
    const matches = tests.filter((test) => test.name.startsWith(prefix));
    assert.equal(matches.length, 1, `tiers.mjs: ${matches.length} tests start with "${prefix}", want 1`);
    return matches[0];
  });
  if (!tier) return tests;
  const nightly = tests.filter((test) => nightlyTests.some((pattern) => pattern.test(test.name)));
  const tiers = { smoke, nightly, rest: tests.filter((test) => !smoke.includes(test) && !nightly.includes(test)) };
  assert.ok(tiers[tier], `TIER is "${tier}", want "smoke", "rest" or "nightly"`);
  return tests.filter((test) => tiers[tier].includes(test));
}
