// Screenshots of the demo's bots and of My bots, at every size and in both themes.

import { Fixture } from './fixture.mjs';
import { Server } from './server.mjs';
import { goTo } from './staff-actions.mjs';

export async function showBots(folder, views) {
  const fixture = new Fixture();
  fixture.server = await Server.town(1);
  try {
    const ann = await fixture.visitor('Ann');
    const { page } = ann;
    const click = (name) => page.getByRole('button', { name, exact: true }).click();
    const capture = async (name, text) => {
      await page.getByText(text).last().waitFor();
      for (const [view, { viewport, colorScheme }] of Object.entries(views)) {
        await page.setViewportSize(viewport);
        await page.emulateMedia({ colorScheme });
        await page.screenshot({ path: `${folder}/bots-${name}-${view}.png`, animations: 'disabled' });
      }
    };
    await ann.opens('Ferry Times');
    await capture('empty', 'What can this bot do?');
    await click('Start');
    await click('/keyboard');
    await ann.log.getByRole('button', { name: 'Lighthouse' }).click();
    await capture('keyboards', 'Copy times');
    await ann.field.fill('@ferry_bot ');
    await capture('inline-warning', 'Everything you type');
    await click('Allow');
    await page.getByRole('list', { name: 'Results from' }).waitFor();
    await capture('inline-results', 'Lighthouse');
    await ann.field.clear();
    await click('Bot commands');
    await capture('commands', 'Remove the shortcuts');
    await page.getByRole('heading', { name: 'Ferry Times' }).click();
    await capture('profile', 'Add to group');
    await goTo(page, '#/settings/bots');
    await click('New bot');
    await capture('new', 'Privacy mode');
  } finally {
    await fixture.end();
  }
}
