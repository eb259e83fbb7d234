// User actions on the report, support and staff screens, for their tests and screenshots.

const button = (scope, name) => scope.getByRole('button', { name, exact: true });

export const goTo = (page, hash) =>
  page.evaluate((to) => {
    location.hash = to;
  }, hash);

/** grantRoles gives a user staff roles, such as "moderator". */
export const grantRoles = ({ server, id }, ...roles) => server.runCommand('staff', 'add', id, ...roles);

export const caseView = (page) => page.getByRole('region', { name: 'Case', exact: true });
export const queueRows = (page) => page.getByRole('list', { name: 'Open cases' }).getByRole('link');

/** openQueue shows the queue "Moderation", "Support" or "Privacy". */
export async function openQueue(page, queue) {
  await goTo(page, '#/staff');
  await button(page.getByRole('group', { name: 'Queues' }), queue).click();
}

/** openCase opens the first case of a queue whose row contains `hasText`, and returns the case view. */
export async function openCase(page, queue, hasText) {
  await openQueue(page, queue);
  await queueRows(page).filter({ hasText }).first().click();
  await caseView(page).getByRole('log').waitFor();
  return caseView(page);
}

/** decide submits the form of an action in the open case. `fill` receives the form, to set its other fields. */
export async function decide(page, action, text, fill) {
  const name = new RegExp(`^${action}`);
  await button(page.getByRole('group', { name: 'Actions' }), name).click();
  const form = page.getByRole('form', { name: action });
  await fill?.(form);
  if (text) await form.getByRole('textbox').last().fill(text);
  await button(form, name).click();
  await form.waitFor({ state: 'detached' });
}

export const approve = (page) => decide(page, 'Approve');

/** sendReport completes the open report sheet. `fill` receives the sheet, to set its options. */
export async function sendReport(page, reason, fill) {
  const sheet = page.getByRole('dialog', { name: 'Report' });
  await button(sheet, reason).click();
  await fill?.(sheet);
  await button(sheet, 'Send report').click();
  await sheet.waitFor({ state: 'detached' });
}

/** reportMessage reports a message in the open chat. */
export async function reportMessage(page, text, reason, fill) {
  await page.getByRole('log').getByText(text, { exact: true }).first().click({ button: 'right' });
  await page.getByRole('menuitem', { name: 'Report' }).click();
  await sendReport(page, reason, fill);
}

export async function openHelp(page) {
  await goTo(page, '#/settings/help');
  await page.getByRole('button', { name: 'Contact support' }).waitFor();
}

/** openOwnCase opens the user's first case whose row contains `hasText`, and returns its sheet. */
export async function openOwnCase(page, hasText) {
  await openHelp(page);
  await page
    .getByRole('list', { name: 'Your reports and requests' })
    .getByRole('button')
    .filter({ hasText })
    .first()
    .click();
  return page.getByRole('dialog');
}

/** attach attaches a file in the open sheet, and waits for its upload. */
export async function attach(page, file) {
  const sheet = page.getByRole('dialog');
  const [chooser] = await Promise.all([page.waitForEvent('filechooser'), button(sheet, 'Attach files').click()]);
  await chooser.setFiles(file);
  await button(sheet, `Remove ${file.name}`).and(page.locator('[aria-busy=false]')).waitFor();
}
