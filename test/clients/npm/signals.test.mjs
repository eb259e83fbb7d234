// Signals are pushed outside of channels: typing, presence and read markers. They are
// in no log and are not recovered.

import { test } from '#environment';
import * as assert from './assert.mjs';
import { dialects, isText, controlRequest, people, text } from './helpers.mjs';

const isSignal = (type, by, channel) => (s) => s.type === type && s.by === by.id && s.channel === channel;

for (const dialect of dialects) {
  test(`the others see that somebody is typing (${dialect.name})`, async () => {
    const [ann, bob, eve] = await people('plain', ['ann', 'bob', 'eve']);
    const conversation_id = await ann.direct(bob);
    const log = `c:${conversation_id}`;
    const hers = await ann.device('phone', dialect);
    const his = [await bob.device('phone', dialect), await bob.device('desktop', dialects[0])];
    const other = await eve.device('phone', dialect);
    await Promise.all([hers, other, ...his].map((d) => d.connected()));
    await hers.call('Typing.Type', { conversation_id, activity: 'RECORDING' });
    for (const d of his) {
      const typed = await d.signalled('that ann records', isSignal('Typed', ann, log));
      assert.deepEqual(typed.body, { activity: 'RECORDING' });
      assert.equal(typed.seq, undefined);
      assert.ok(Math.abs(typed.at - Date.now()) < 3_600_000, `it has the time ${typed.at}`);
    }
    const said = await hers.call('Messages.Send', { conversation_id, content: text('what she said') });
    for (const d of his) await d.reaches(log, said.seq);
    const theirs = await ann.direct(eve);
    await hers.call('Messages.Send', { conversation_id: theirs, content: text('and to eve') });
    await other.hears(`c:${theirs}`, 'what was said to eve', isText('and to eve'));
    const foreign = other.signals.filter((s) => s.channel !== `c:${theirs}`);
    assert.deepEqual(foreign, []);
    const history = await bob.history(conversation_id);
    assert.deepEqual(
      history.map((e) => e.type),
      ['MessageSent'],
    );
    for (const d of his) assert.deepEqual(d.messages(conversation_id), history);
    const err = await other.call('Typing.Type', { conversation_id }).catch((e) => e);
    assert.equal(err.code, 404);
  });

  test(`who follows somebody sees them come and go, but no short cut, and nothing after a block (${dialect.name})`, async () => {
    const [ann, bob] = await people('plain', ['ann', 'bob']);
    await ann.direct(bob);
    const his = await bob.device('phone', dialect);
    await his.connected();
    const cards = his.follow(ann);
    const says = (n) => his.until(`${n} cards`, () => cards.length >= n);
    await says(1);
    const line = await controlRequest('link');
    const hers = await ann.device('phone', dialect, { websocket: line.websocket });
    await hers.connected();
    await says(2);
    await controlRequest('cut', { link: line.link, how: 'rst' });
    await hers.connected(2);
    await controlRequest('refuse', { link: line.link, on: true });
    await controlRequest('cut', { link: line.link, how: 'fin' });
    await says(3);
    assert.ok(cards[2].presence.last_seen > 0);
    await controlRequest('refuse', { link: line.link, on: false });
    await says(4);
    assert.deepEqual(
      cards.map((c) => Boolean(c.presence.online)),
      [false, true, false, true],
    );
    assert.ok(cards.every((c) => c.user_id === ann.id));

    await hers.connected(3);
    const begin = Date.now();
    await hers.call('Privacy.Block', { user_id: bob.id });
    await says(5);
    assert.deepEqual(cards[4].presence, { roughly: 'RECENTLY' }); // A user with hidden presence looks the same.
    assert.ok(Date.now() - begin < 20_000, 'a block took long to have an effect'); // The machine may be busy; usually it takes half a second.
  });

  test(`how far somebody has read is seen on all their devices, and by the other (${dialect.name})`, async () => {
    const [ann, bob] = await people('plain', ['ann', 'bob']);
    const conversation_id = await ann.direct(bob);
    const log = `c:${conversation_id}`;
    const hers = await ann.device('phone', dialect);
    const [phone, desktop] = [await bob.device('phone', dialect), await bob.device('desktop', dialect)];
    await Promise.all([hers, phone, desktop].map((d) => d.connected()));
    const seqs = [];
    for (const words of ['one', 'two', 'three']) seqs.push(await ann.say(conversation_id, words));
    await phone.reaches(log, seqs[2]);

    await phone.call('Receipts.MarkDelivered', { conversation_id, seq: seqs[2] });
    const marked = await phone.call('Receipts.MarkRead', { conversation_id, seq: seqs[1] });
    assert.deepEqual([marked.seq, marked.unread], [seqs[1], 1]);
    for (const d of [hers, desktop]) {
      const arrived = await d.signalled('what has arrived', isSignal('DeliveredMoved', bob, log));
      assert.deepEqual(arrived.body, { user_id: bob.id, seq: seqs[2] });
      const read = await d.signalled('what bob has read', isSignal('ReadMoved', bob, log));
      assert.deepEqual(read.body, { user_id: bob.id, seq: seqs[1] });
    }
    const back = await desktop.call('Receipts.MarkRead', { conversation_id, seq: seqs[0] });
    assert.deepEqual([back.seq, back.unread], [seqs[1], 1], 'a marker moved back');
    const { read } = await hers.call('Receipts.Readers', { conversation_id, seq: seqs[0] });
    assert.deepEqual(read, [bob.id]);
  });

  test(`a reaction is in the log, and how many there are is a signal (${dialect.name})`, async () => {
    const [ann, bob] = await people('plain', ['ann', 'bob']);
    const conversation_id = await ann.direct(bob);
    const log = `c:${conversation_id}`;
    const hers = await ann.device('phone', dialect);
    const his = await bob.device('phone', dialect);
    await Promise.all([hers, his].map((d) => d.connected()));
    const { seq } = await hers.call('Messages.Send', { conversation_id, content: text('well?') });
    await his.reaches(log, seq);
    await his.call('Reactions.React', { conversation_id, seq, emoji: ['👍'] });
    const counts = [{ emoji: '👍', count: 1, user_ids: [bob.id] }];
    for (const d of [hers, his]) {
      const reacted = await d.hears(log, 'that bob reacted', (e) => e.type === 'Reacted');
      assert.deepEqual(reacted.body, { seq });
      const now = await d.signalled('how many there are', isSignal('ReactionCountsChanged', bob, log));
      assert.deepEqual(now.body, { seq, counts });
    }
    const { messages } = await hers.call('Reactions.List', { conversation_id, seqs: [seq] });
    assert.deepEqual(messages, [{ seq, counts }]);
  });
}
