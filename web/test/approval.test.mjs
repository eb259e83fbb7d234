// Invitations to a tribe that requires approval.

import assert from 'node:assert/strict';
import { browserTest } from './browser-test.mjs';

const button = ({ page }, name) => page.getByRole('button', { name, exact: true });

browserTest('an invitation lets a user join without approval only if a moderator sent it', async (fixture) => {
  const [ann, eve, bob] = [await fixture.person('Ann'), await fixture.person('Eve'), await fixture.apiUser('Bob')];
  const about = { name: `Club of ${ann.id}`, visibility: 'LISTED', join_rule: 'BY_REQUEST' };
  const conversation_id = await fixture.tribe(about, ann);
  await bob.call('Groups.AskToJoin', { conversation_id });
  await ann.call('Groups.Decide', { conversation_id, user_id: bob.id, approve: true });
  await bob.call('Groups.Invite', { request_id: 'eve', conversation_id, user_ids: [eve.id] });
  await eve.page.evaluate((to) => {
    location.hash = to;
  }, `#/t/${conversation_id}`);
  await button(eve, 'Decline').waitFor();
  await button(eve, 'Request to join').waitFor();
  assert.equal(await button(eve, 'Join').count(), 0);

  await eve.call('Groups.AskToJoin', { conversation_id });
  await ann.call('Groups.Decide', { conversation_id, user_id: eve.id });
  await eve.page.getByText('Your request was declined.').waitFor();
  assert.equal(await button(eve, 'Request to join').count(), 0);
  await eve.page.evaluate(() => location.assign('#/t/activity'));
  await eve.page.getByRole('link', { name: /Request declined.*Club of/ }).click();

  await ann.call('Groups.Invite', { request_id: 'eve', conversation_id, user_ids: [eve.id] });
  await button(eve, 'Join').click();
  await eve.isIn(conversation_id);
});
