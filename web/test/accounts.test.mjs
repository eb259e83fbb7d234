// Tests sign-up and sign-in. Each test starts its own server with accounts enabled.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import jsQR from 'jsqr';
import { axe, accessibilityViolations } from './accessibility.test.mjs';
import { smsGateway, mailServer, oidcProvider } from './signin-services.mjs';
import { startRegions } from './regions.mjs';
import { sampleImage } from './samples.mjs';
import { Server } from './server.mjs';
import { browserTest } from './browser-test.mjs';
import { shared, typeConfirmation, until } from './fixture.mjs';

const phone = { viewport: { width: 390, height: 780 }, hasTouch: true, isMobile: true, colorScheme: 'dark' };
const noMailServer = { port: 1, stop() {} };
const address = 'ann@example.org';

function withAccounts(testName, settings, body, { sendsMail = true } = {}) {
  browserTest(testName, async () => {
    const [mail, corp, sms] = await Promise.all([
      sendsMail ? mailServer() : noMailServer,
      oidcProvider(),
      smsGateway(),
    ]);
    const server = await Server.start(
      ...[
        'accounts=kith',
        `sign_in.mail.server=127.0.0.1:${mail.port}`,
        'sign_in.mail.from=Kith <codes@example.org>',
        ...settings.map((s) => s.replace('CARRIER', sms.url)),
        ...[`issuer=${corp.issuer}`, 'title=Harbour ID', 'client_id=kith', 'client_secret=shared'].map(
          (s) => `sign_in.providers.corp.${s}`,
        ),
      ].map((s) => `tenants.demo.${s}`),
    );
    const [url, devices] = [`http://localhost:${server.port}`, []];
    const device = async (view) => {
      devices.push(Object.assign(new Device(), { url, mail }));
      return devices.at(-1).open(view);
    };
    try {
      await body({ server, sms, device, openProvider: () => corp.serves(url) });
      assert.deepEqual(
        devices.flatMap((d) => d.errors),
        [],
      );
    } catch (cause) {
      throw new Error(
        `the devices show:\n${(await Promise.all(devices.map((d) => d.page.locator('body').ariaSnapshot().catch(String)))).join('\n\n')}`,
        { cause },
      );
    } finally {
      await Promise.all([...devices.map((d) => d.context.close()), mail.stop(), corp.stop(), sms.stop()]);
      await server.stop();
    }
  });
}

class Device {
  errors = [];

  async open(view) {
    this.context = await shared.context({ reducedMotion: 'reduce', ...view });
    this.context.on('weberror', (e) => this.errors.push(String(e.error().stack)));
    this.page = await this.context.newPage();
    await this.page.goto(this.url);
    return this;
  }

  press(name) {
    return this.page.getByRole('button', { name, exact: true }).last().click();
  }
  sees(text) {
    return this.page.getByText(text).first().waitFor();
  }
  goes(to) {
    return this.page.evaluate((hash) => {
      location.hash = hash;
    }, to);
  }
  done() {
    return this.page.getByRole('dialog').waitFor({ state: 'detached' });
  }

  async enters(fields) {
    for (const [name, text] of Object.entries(fields))
      await this.page.getByPlaceholder(name, { exact: true }).fill(text);
    if (fields['6-digit code']?.length === 6) return; // A complete code submits the form.
    await this.page.keyboard.press('Enter');
  }

  async byCode(field = 'Email or username', to = address) {
    await this.enters({ [field]: to });
    await this.enters({ '6-digit code': await this.mail.code(to) });
  }

  async letsItIn() {
    const asked = await this.page.getByText(/To continue, type \d+/).innerText();
    await this.enters({ 'Number shown above': /type (\d+)/.exec(asked)[1] });
  }

  async namesHerself() {
    await this.enters({ 'Your name': 'Ann' });
    await this.done();
  }

  async isAnn() {
    await this.page.getByRole('navigation', { name: 'Kith' }).waitFor();
    await this.goes('#/settings');
    await this.page.getByRole('complementary', { name: 'Settings' }).getByText('Ann', { exact: true }).waitFor();
  }

  async signsOut() {
    await this.goes('#/settings');
    await this.press('Sign out');
    await this.page.getByRole('dialog').getByRole('button', { name: 'Sign out' }).click();
    await this.sees('Sign in or create');
  }

  async deletes() {
    await this.press('Delete account');
    await typeConfirmation(this.page.getByRole('dialog'));
    await this.press('Delete account');
    await this.sees('Your account was deleted');
  }

  /** looksAt waits for a text, and then checks the screen's accessibility. */
  async looksAt(text) {
    await this.sees(text);
    await this.page.mouse.move(0, 0);
    if (process.env.SCREENSHOTS)
      await this.page.screenshot({ path: `${process.env.SCREENSHOTS}/account-${text.replaceAll(/\W+/g, '-')}.png` });
    await this.page.evaluate(await readFile(axe, 'utf8'));
    await until([], () => this.page.evaluate(accessibilityViolations));
  }

  /** scanned decodes the QR code on the screen. */
  async scanned() {
    const screenshot = await this.page.getByRole('img', { name: 'QR code' }).screenshot();
    const [dots, width, height] = await this.page.evaluate(
      async (bytes) => {
        const image = await createImageBitmap(new Blob([new Uint8Array(bytes)]));
        const canvas = new OffscreenCanvas(image.width, image.height).getContext('2d');
        canvas.drawImage(image, 0, 0);
        return [canvas.getImageData(0, 0, image.width, image.height).data.join(), image.width, image.height];
      },
      [...screenshot],
    );
    return jsQR(Uint8ClampedArray.from(dots.split(',')), width, height).data;
  }
}

withAccounts(
  'a new user creates a group with a photo, and a friend signs up through its link',
  [],
  async ({ device }) => {
    const photoIn = ({ page }) => page.locator('.main-pane img[src^="blob:"]').first().waitFor();
    const ann = await device({ ...phone, permissions: ['clipboard-read', 'clipboard-write'] });
    await ann.byCode();
    await ann.namesHerself();
    await ann.press('New chat, group or channel');
    await ann.page.getByRole('button', { name: 'New group' }).click();
    await ann.press('Continue');
    await ann.page.getByPlaceholder('Name').fill('Boats');
    const [chooser] = await Promise.all([ann.page.waitForEvent('filechooser'), ann.press('Add photo')]);
    await chooser.setFiles(await sampleImage('bay'));
    await ann.press('Save');
    await ann.looksAt('Change photo');
    await ann.press('Create');
    await photoIn(ann);
    await ann.looksAt('You created the group');
    await ann.press('Copy invite link');
    await ann.sees('Copied');

    const bob = await device(phone);
    await bob.page.goto('about:blank');
    await bob.page.goto(await ann.page.evaluate(() => navigator.clipboard.readText()));
    await bob.sees('You’ve been invited to this chat');
    await bob.page.locator('img[src^="data:image/"]').waitFor();
    await bob.byCode(undefined, 'bob@example.org');
    await bob.enters({ 'Your name': 'Bob' });
    await bob.done();
    await photoIn(bob);
    await bob.press('Join');
    await bob.sees('You joined');
    await ann.sees(/Bob\W+joined/);
    await bob.page.reload();
    await bob.sees(/Ann\W+created the group/);
  },
);

withAccounts(
  'an account begins with a mail, gets a passkey and a second device, and outlives the first',
  [],
  async ({ device }) => {
    const first = await device(phone);
    await first.looksAt('Sign in or create');
    await first.enters({ 'Email or username': address });
    await first.enters({ '6-digit code': '12345' });
    await first.looksAt('The code is incorrect');
    await first.enters({ '6-digit code': await first.mail.code(address) });
    await first.looksAt('Enter your name');
    await first.namesHerself();

    const browser = await first.context.newCDPSession(first.page);
    await browser.send('WebAuthn.enable');
    await browser.send('WebAuthn.addVirtualAuthenticator', {
      options: {
        protocol: 'ctap2',
        transport: 'internal',
        hasResidentKey: true,
        hasUserVerification: true,
        isUserVerified: true,
      },
    });
    await first.goes('#/settings/security');
    await first.press('Add New passkey');
    await first.looksAt('Chrome on Linux');
    await first.signsOut();
    await first.press('Use a passkey');
    await first.isAnn();
    assert.deepEqual(
      (await first.context.cookies()).map((c) => c.httpOnly),
      [true],
    );

    const second = await device();
    await second.press('Use a QR code');
    await second.page.getByRole('img', { name: 'QR code' }).waitFor();
    await second.looksAt('Scan this code');
    await first.page.goto(await second.scanned());
    await first.looksAt('on your network');
    await first.press('Link device'); // A click alone links no device, which prevents clickjacking.
    await first.enters({ 'Number shown above': '1' });
    await first.looksAt('The number doesn’t match');
    await first.letsItIn();
    await second.isAnn();

    await second.goes('#/settings/devices');
    await second.sees('Other devices');
    await second.press('Sign out Chrome on Linux');
    await second.press('Sign out');
    await first.looksAt('This device was signed out');
    await second.goes('#/settings/security');
    await second.press('Remove Passkey');
    await second.looksAt('Confirm it’s you');
    await second.press('Send code to a…@example.org');
    await second.byCode('Email address');
    await second.press('Remove');
    await second.done();
    await second.looksAt('Removed');
    await first.press('Use a passkey');
    await first.sees('This passkey could not be verified');
  },
);

withAccounts('an account warns of a stranger, and a second password keeps them out', [], async ({ device }) => {
  const [ann, other] = [await device(), await device(phone)];
  await ann.byCode();
  await ann.namesHerself();
  await other.byCode();
  await ann.looksAt('Was this you');
  await ann.press('No, sign it out');
  await other.sees('This device was signed out');
  await ann.sees('turn on two-step verification');
  await ann.page.keyboard.press('Escape');
  await ann.press('Add Second password');
  await ann.enters({ 'New password': 'correct horse', 'Hint (optional)': 'stable' });
  await ann.press('Add Recovery email');
  await ann.byCode('Recovery email', 'spare@example.org');
  await ann.done();

  await other.byCode();
  await other.looksAt('Hint: stable');
  await other.press('Forgot password?');
  await other.press('Reset password');
  await ann.press('Cancel reset');
  await ann.sees('Reset canceled');
  await other.press('Back');
  await other.byCode();
  await other.press('Forgot password?');
  await other.press('Send code to s…@example.org');
  await other.byCode('Email address', 'spare@example.org');
  await other.isAnn();
  await ann.press('It was me');
  await ann.done();
});

withAccounts(
  'an account warns of a new second password, which its address undoes',
  ['policy.new_device_reminder=1s'],
  async ({ device }) => {
    const [lent, ann] = [await device(), await device(phone)];
    await lent.byCode();
    await lent.namesHerself();
    await lent.goes('#/settings/security');
    await lent.press('Add Second password');
    await lent.enters({ 'New password': 'correct horse' });
    await lent.looksAt('No second password needed until');
    let timeout = 1000;
    await until(true, async () => {
      await lent.page.reload();
      timeout *= 2; // A slow machine must get enough time to load the page.
      return lent.page
        .getByText('A second password was set')
        .waitFor({ timeout })
        .then(
          () => true,
          () => false,
        );
    });
    await lent.looksAt('A second password was set');

    await ann.byCode();
    await ann.looksAt('I didn’t set this password');
    await ann.press('I didn’t set this password');
    await ann.looksAt('was set recently');
    await ann.press('Recover account');
    await ann.looksAt('Account recovered');
    await ann.press('OK');
    await ann.sees('Recovery completed');
    await ann.page.getByRole('button', { name: 'Add Second password' }).waitFor();
  },
);

withAccounts('the sign-up form leaves the focus in a field that the user has chosen', [], async ({ device }) => {
  const { page } = await device();
  const button = page.getByRole('button', { name: 'Sign up with a username' });
  const focused = await button.evaluate(async (element) => {
    const password = () => document.querySelector('input[autocomplete=new-password]');
    await new Promise((resolve) => {
      new MutationObserver(() => password() && resolve()).observe(document.body, { childList: true, subtree: true });
      element.click();
    });
    password().focus();
    // The form's effects run after the next frame.
    for (let i = 0; i < 2; i++) await new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)));
    return document.activeElement.ariaLabel;
  });
  assert.equal(focused, 'Password');
});

withAccounts(
  'an account with a password is linked to another service, and opened by it',
  [],
  async ({ device, openProvider }) => {
    openProvider();
    const ann = await device();
    await ann.context.route(/fonts\.googleapis/, (r) => r.abort()); // The provider's page asks for a font.
    await ann.press('Sign up with a username');
    await ann.enters({ Username: 'gardener', Password: 'correct horse' });
    await ann.namesHerself();
    await ann.goes('#/settings/security');
    await ann.press('Add Harbour ID');
    await ann.enters({ 'Enter any login': 'ann', 'and password': 'any' });
    await ann.press('Continue');
    await ann.sees('Linked account');
    await ann.signsOut();
    await ann.press('Continue with Harbour ID');
    await ann.isAnn();
    assert.equal(new URL(ann.page.url()).search, '');
    await ann.signsOut();
    await ann.enters({ 'Email or username': 'gardener' });
    await ann.enters({ Password: 'correct horse' });
    await ann.isAnn();
  },
  { sendsMail: false },
);

withAccounts(
  'another service undoes its removal, and lets its owner choose between two accounts',
  [],
  async ({ device, openProvider }) => {
    openProvider();
    const ann = await device({ ...phone, colorScheme: 'dark' });
    await ann.context.route(/fonts\.googleapis/, (r) => r.abort());
    const addsMail = async (to) => {
      await ann.goes('#/settings/security');
      await ann.press('Add Email address');
      await ann.byCode('Email address', to);
      await ann.done();
    };
    const removes = async () => {
      await ann.press('Remove Linked account');
      await ann.looksAt('can use it to recover your account');
      await ann.page.getByRole('dialog').getByRole('button', { name: 'Remove' }).click();
      await ann.sees('Works for recovery until');
    };
    await ann.press('Continue with Harbour ID');
    await ann.enters({ 'Enter any login': 'ann', 'and password': 'any' });
    await ann.press('Continue');
    await ann.namesHerself();
    await addsMail('first@example.org');
    await removes();
    await ann.signsOut();
    await ann.press('Continue with Harbour ID');
    await ann.press('Create an account');
    await ann.namesHerself();
    await addsMail('second@example.org');
    await removes();
    await ann.press('Recover');
    await ann.press('Continue');
    await ann.sees('Account recovered');
    await ann.press('OK');
    await addsMail('second@example.org');
    await removes();
    await ann.signsOut();
    await ann.press('Continue with Harbour ID');
    await ann.looksAt('It was linked to several accounts');
    await ann.page
      .getByRole('button', { name: /^Recover account linked/ })
      .first()
      .click();
    await ann.sees('Account recovered');
  },
);

/** slowStorage runs in a page. It delays writes to local storage, so other tabs see them late, as on a busy machine. */
function slowStorage() {
  if (location.protocol === 'about:') return;
  const late = new Map();
  const slow = new Proxy(localStorage, {
    get: (real, key) => late.get(key) ?? (typeof real[key] === 'function' ? real[key].bind(real) : real[key]),
    set(real, key, value) {
      late.set(key, value);
      return setTimeout(() => {
        real[key] = value;
        if (late.get(key) === value) late.delete(key);
      }, 2000);
    },
  });
  Object.defineProperty(globalThis, 'localStorage', { value: slow });
}

withAccounts(
  'an account stays signed in with two tabs and lost replies',
  ['policy.access_token_ttl=3s'],
  async ({ device }) => {
    const ann = await device({ serviceWorkers: 'block' });
    await ann.byCode();
    await ann.namesHerself();
    await ann.context.addInitScript(slowStorage);
    await ann.page.reload();
    const answers = [];
    await ann.context.route('**/SignIn.Refresh', async (route) => {
      if (answers.length % 3 !== 0) return route.continue();
      const sent = route.request();
      const { cookie } = await sent.allHeaders();
      answers.push(
        (
          await fetch(sent.url().replace('localhost', '127.0.0.1'), {
            method: 'POST',
            body: sent.postData(),
            headers: { cookie, 'Content-Type': 'application/json' },
          })
        ).status,
      );
      return route.abort();
    });
    ann.context.on('response', (r) => {
      if (r.url().endsWith('Refresh')) answers.push(r.status());
    });
    await (await ann.context.newPage()).goto(ann.url);
    for (let i = 0; i < 9; i++) await until(200, () => answers[i]);
    await ann.context.unrouteAll({ behavior: 'ignoreErrors' });
    await ann.page.reload();
    await ann.goes('#/settings/security');
    await ann.sees('Signed in');
  },
);

withAccounts(
  'a lost cookie asks to sign in again, and erases nothing',
  ['policy.access_token_ttl=3s'],
  async ({ device }) => {
    const ann = await device();
    await ann.byCode();
    await ann.namesHerself();
    await until(true, async () => {
      await ann.context.clearCookies(); // A refresh that is under way sets it again.
      return ann.page.getByText('Your session has expired').isVisible();
    });
  },
);

withAccounts('an account is made, told and suspended by the back end of an app', [], async ({ server, device }) => {
  const key = server.runCommand('key', 'create', 'shop', '--scope=users,sign_in,system,moderate');
  await server.call(key, 'Users.Create', { user_id: 'dan' });
  const { access_token } = await server.call(key, 'Users.Token', { user_id: 'dan', device_id: 'web' });
  const { conversation_id } = await server.call(access_token, 'Groups.Create', { request_id: '1', name: 'Order 17' });
  await server.call(access_token, 'Messages.Send', {
    conversation_id,
    content: { text: { text: 'Where is my parcel?' } },
  });
  await server.call(key, 'Messages.Send', {
    conversation_id,
    content: { text: { text: 'Your parcel is on its way' } },
  });
  const dan = await device();
  await dan.enters({ 'Email or username': access_token });
  await dan.page.getByRole('link', { name: 'Order 17' }).click();
  await dan.looksAt('System');
  await server.call(access_token, 'Privacy.Set', { act: 'SEND_MESSAGE', audience: 'CONTACTS' });
  await dan.goes('#/settings/security');
  await dan.sees('Users.Token · by “shop”');
  await dan.looksAt('Settings changed');
  await server.call(key, 'Users.Suspend', { user_id: 'dan', reason: 'Too many returns' });
  await dan.press('Export data');
  await dan.looksAt('Too many returns');
  const [file] = await Promise.all([dan.page.waitForEvent('download'), dan.press('Download')]);
  assert.equal((await readFile(await file.path())).toString('latin1', 0, 2), 'PK');
  await dan.deletes();
});

const calls = ['url=CARRIER', `secret=whsec_${'abcd'.repeat(8)}`, 'calls_from=+44208'].map((s) => `sign_in.phone.${s}`);

withAccounts(
  'an account begins with a call to a recycled number, and leaves no cookie behind',
  calls,
  async ({ sms, device }) => {
    const ann = await device({ ...phone, serviceWorkers: 'block' });
    await ann.enters({ 'Email, phone or username': '+44 7700 900123' });
    await sms.next();
    await ann.press('Call me instead');
    await ann.looksAt('We’re calling');
    // This reply is faked, because an account takes a month to become dormant. The tests of internal/service/signin
    // cover that delay.
    await ann.context.route('**/SignIn.Finish', (route) =>
      route.request().postDataJSON().sign_up ? route.continue() : route.fulfill({ json: { dormant: true } }),
    );
    await ann.enters({ '6-digit code': (await sms.next()).from.slice(-6) });
    await ann.looksAt('Is this a new number?');
    await ann.press('Create an account');
    await ann.namesHerself();
    await ann.goes('#/settings/account');
    await ann.deletes();
    assert.deepEqual(await ann.context.cookies(), []);
  },
);

withAccounts(
  'during SMS pumping a user signs in on a new device, with a pasted number',
  [...calls, 'policy.unredeemed_codes_per_day=1', 'policy.phone_codes_per_day=2', 'policy.proof_of_work_difficulty=20'],
  async ({ sms, device }) => {
    const field = 'Email, phone or username';
    const [ann, laptop] = [await device(), await device(phone)];
    await ann.enters({ [field]: '+44 20 7946 0123' });
    await ann.enters({ '6-digit code': (await sms.next()).code });
    await ann.namesHerself();
    await laptop.page.request.post(`${laptop.url}/v1/SignIn.SendCode`, {
      data: { installation: { secret: 'x'.repeat(22) }, to: '+447700900456' },
    });
    await sms.next();
    await laptop.enters({ [field]: '+1 202 555 014' });
    await laptop.looksAt('This phone number is not valid');
    await laptop.enters({ [field]: '\u202a＋４４ 020/7946\u20110123\u202c' });
    const { to, code } = await sms.next();
    assert.equal(to, '+442079460123');
    await laptop.looksAt('Sign-ups are paused');
    await laptop.enters({ '6-digit code': code.replace(/\d/g, (digit) => '０１２３４５６７８９'[digit]) });
    await laptop.isAnn();
  },
  { sendsMail: false },
);

withAccounts('a new number needs a code for the old one, or waits', calls, async ({ sms, device }) => {
  const [ann, numbers] = [await device(phone), ['+447700900123', '+447700900456', '+447700900789']];
  const byCode = async (who, field, to) => {
    await who.enters({ [field]: to });
    await who.enters({ '6-digit code': (await sms.next()).code });
  };
  await byCode(ann, 'Email, phone or username', numbers[0]);
  await ann.namesHerself();
  const laptop = await device();
  await laptop.press('Use a QR code');
  await ann.page.goto(await laptop.scanned());
  await ann.letsItIn();
  await laptop.isAnn();

  await laptop.goes('#/settings/security');
  await laptop.press('Change Phone number');
  await laptop.looksAt('First, we’ll send a code');
  await laptop.press('I no longer have this number');
  await laptop.looksAt('the change takes several days');
  await byCode(laptop, 'New number', numbers[2]);
  // The laptop also gets a warning about its own change. If the warning arrives before the reply, it closes together
  // with the form.
  await laptop.page.addLocatorHandler(
    laptop.page.getByRole('button', { name: 'It was me' }),
    (button) => button.click(),
    { times: 1 },
  );
  await laptop.looksAt('89 · takes effect');
  await ann.looksAt('asked to change your number');
  await ann.press('Cancel change');
  await laptop.sees('Reset canceled');

  await laptop.press('Change Phone number');
  await byCode(laptop, 'Old number', numbers[0]);
  await laptop.enters({ 'New number': address });
  await laptop.looksAt('Enter a phone number starting with');
  await byCode(laptop, 'New number', numbers[1]);
  await laptop.sees('+44…56');
});

withAccounts('a phone number is added after the user has confirmed their identity', calls, async ({ sms, device }) => {
  const ann = await device(phone);
  await ann.byCode('Email, phone or username');
  await ann.namesHerself();
  const laptop = await device(); // A linked device has not confirmed its user's identity.
  await laptop.press('Use a QR code');
  await ann.page.goto(await laptop.scanned());
  await ann.letsItIn();
  await laptop.isAnn();
  await laptop.goes('#/settings/security');
  await laptop.press('Add Phone number');
  await laptop.press('Send code to a…@example.org');
  await laptop.byCode('Email address');
  await laptop.enters({ 'Phone number': '+447700900123' });
  await laptop.enters({ '6-digit code': (await sms.next()).code });
  await laptop.sees('+44…23');
});

withAccounts(
  'a former address undoes its replacement, on a device that warns and on one that was signed out',
  [],
  async ({ device }) => {
    const [ann, eve, evesMail] = [await device(phone), await device(), 'eve@example.org'];
    await ann.byCode();
    await ann.namesHerself();
    await eve.byCode();
    await ann.press('It was me');
    const replaces = async () => {
      await eve.isAnn();
      await eve.goes('#/settings/security');
      await eve.press('Change Email address');
      await eve.enters({ 'Email address': '+447700900123' });
      await eve.looksAt('Enter an email address.');
      await eve.byCode('Email address', evesMail);
      await eve.done();
      await eve.looksAt('Works for recovery until');
      await eve.sees(/^Replaced$/);
      await ann.looksAt('example.org was replaced or removed');
    };
    await replaces();
    await ann.press('Recover account');
    await ann.looksAt('You’ll keep this method: a…@example.org');
    await ann.press('Continue');
    await ann.byCode('Email address');
    await ann.looksAt('Account recovered');
    await ann.press('OK');
    await eve.sees('This device was signed out');

    await eve.byCode();
    await ann.press('It was me');
    await replaces();
    await eve.goes('#/settings/devices');
    await eve.press('Sign out all other devices');
    await eve.page
      .getByRole('dialog')
      .getByRole('button', { name: /^Sign out/ })
      .click();
    await ann.sees('This device was signed out');
    await ann.done();
    await ann.byCode();
    await ann.looksAt('If this wasn’t you, recover your account.');
    await ann.press('Recover account');
    await ann.sees('Account recovered');
    await eve.sees('This device was signed out');
  },
);

/**
 * takesBack starts account recovery from the sign-in screen. Wrong codes make the attempt suspicious, so the server
 * delays it.
 */
async function takesBack(device) {
  await device.press('Recover my account');
  await device.looksAt('Use your oldest email');
  await device.enters({ 'Email or username': address });
  const code = await device.mail.code(address);
  for (let i = 0; i < 3; i++) {
    await Promise.all([
      device.page.waitForResponse('**/SignIn.Finish'),
      device.enters({ '6-digit code': `${(Number(code[0]) + 1 + i) % 10}${code.slice(1)}` }),
    ]);
    await device.page.locator('form[aria-busy=false]').waitFor();
  }
  await device.enters({ '6-digit code': code });
}

withAccounts('whoever has got one code and takes an account back is stopped by its owner', [], async ({ device }) => {
  const [ann, eve] = [await device(phone), await device()];
  await ann.byCode();
  await ann.namesHerself();
  await ann.goes('#/settings/security');
  await ann.looksAt('If your account is stolen');
  await eve.press('Recover my account');
  await eve.byCode('Email or username', 'eve@example.org');
  await eve.sees('No account found.');
  await eve.press('Back');
  await takesBack(eve);
  await eve.looksAt('Recovery in progress');
  await ann.looksAt('Someone started account recovery');
  await ann.press('No, stop recovery');
  await ann.byCode('Email address');
  await ann.looksAt('Recovery stopped');
  await eve.sees('This device was signed out');
});

withAccounts(
  'a take-back that has waited signs out the phone that a thief has kept',
  ['policy.unusual_sign_in_delay=5s'],
  async ({ device }) => {
    const [stolen, ann] = [await device(phone), await device()];
    await stolen.byCode();
    await stolen.namesHerself();
    await takesBack(ann);
    await stolen.sees('This device was signed out');
    await ann.sees('Recovery started');
    await ann.sees('Recovery completed');
  },
);

withAccounts(
  'when strangers have used up the codes of a number, a long one works',
  [...calls, 'policy.codes_per_day=1'],
  async ({ sms, device }) => {
    const [stranger, ann] = [await device(), await device(phone)];
    await stranger.enters({ 'Email, phone or username': '+447700900123' });
    await sms.next();
    await stranger.press('Resend code');
    const { code } = await sms.next();
    await ann.enters({ 'Email, phone or username': '+447700900123' });
    await ann.looksAt('Enter the long code');
    await ann.enters({ '16-digit code': code });
    await ann.namesHerself();
  },
);

withAccounts('the link to a group still leads there after signing up', [], async ({ server, device }) => {
  const { conversation_id } = await server.call(server.token('bob', 'phone'), 'Groups.Create', {
    request_id: 'choir',
    name: 'Choir',
    join_rule: 'OPEN',
  });
  const ann = await device();
  await ann.goes(`#/c/${conversation_id}`);
  await ann.byCode();
  await ann.namesHerself();
  await ann.sees('Choir');
});

withAccounts('a new password guards the username, and offers to sign out the other devices', [], async ({ device }) => {
  const [ann, other] = [await device(), await device()];
  await ann.byCode();
  await ann.namesHerself();
  await other.byCode();
  await ann.press('It was me');
  await ann.done();
  const renames = async (who, name) => {
    await who.goes('#/settings/profile');
    await who.page.getByRole('textbox', { name: 'Username' }).fill(name);
    await who.page.locator('.input-row .button.main').click();
  };
  await renames(ann, 'ann_first');
  await other.goes('#/settings/profile');
  await until('ann_first', () => other.page.getByRole('textbox', { name: 'Username' }).inputValue());
  await ann.goes('#/settings/security');
  await ann.press('Add Password');
  await ann.enters({ 'New password': 'correct horse' });
  await ann.looksAt('Your other devices are still signed in');
  await renames(other, 'ann_second');
  await other.enters({ Password: 'correct horse' });
  await other.done();
  await until('ann_second', () => other.page.getByRole('textbox', { name: 'Username' }).inputValue());
  await ann.press('Sign out all other devices');
  await other.sees('This device was signed out');
});

withAccounts(
  'a device that was linked on a borrowed phone is asked about again',
  ['policy.new_device_reminder=5s'],
  async ({ device }) => {
    const [ann, thief] = [await device(phone), await device()];
    await ann.byCode();
    await ann.namesHerself();
    await thief.press('Use a QR code');
    await ann.page.goto(await thief.scanned());
    // The reminder's delay starts with the sign-in. Hold that back, or closing the approval could close the reminder.
    await thief.context.route('**/SignIn.Finish', (route) => route.abort());
    await ann.letsItIn();
    await ann.done();
    await thief.context.unrouteAll();
    await thief.isAnn();
    await ann.looksAt('We’re checking again');
    await ann.press('No, sign it out');
    await thief.sees('This device was signed out');
  },
);

browserTest('a Dutch number is sent to the European server', async () => {
  const { americaUrl, europeUrl, stop } = await startRegions('chatters');
  const ann = await Object.assign(new Device(), { url: americaUrl }).open(phone);
  try {
    await ann.enters({ 'Phone or username': '+31 6 1234 5678' });
    await ann.looksAt('Your region: Europe');
    await ann.press('Continue');
    await ann.page.waitForURL(europeUrl);
    await ann.enters({ 'Phone or username': '+31 6 1234 5678' });
    await ann.page.getByPlaceholder('6-digit code').waitFor();
    assert.deepEqual(ann.errors, []);
  } finally {
    await Promise.all([ann.context.close(), stop()]);
  }
});

/** oneTimeLink returns the route of a new one-time invitation. */
const oneTimeLink = (server, ...flags) => /#\/invite\/\S+/.exec(server.runCommand('user', 'invite', ...flags))[0];

const signUpButton = ({ page }) => page.getByRole('button', { name: 'Sign up with a username' });

withAccounts(
  'invited: of two people with one admin link, the second gets no account, and a stranger gets none by code',
  ['policy.sign_up=invited'],
  async ({ server, device }) => {
    const link = oneTimeLink(server, '--role=admin');
    const [ann, eve] = [await device(phone), await device(phone)];
    await eve.looksAt('This server is invite-only');
    assert.equal(await signUpButton(eve).count(), 0);
    await eve.byCode(undefined, 'eve@example.org');
    await eve.looksAt('Couldn’t create an account');
    await eve.press('Sign in');

    for (const person of [ann, eve]) {
      await person.goes(link);
      await person.looksAt('Create an account to become an admin');
    }
    await eve.press('Sign up with a username');
    await ann.byCode();
    await ann.namesHerself();
    await ann.looksAt('Turn on two-step verification');
    await ann.goes(link);
    await ann.looksAt('You already have an account');

    await eve.enters({ Username: 'eve_fox', Password: 'correct horse' });
    await eve.looksAt('Someone may have used it first');
    await eve.press('Sign in');
    await eve.looksAt('This invite link no longer works');
    assert.equal(await signUpButton(eve).count(), 0);
    await eve.byCode(); // An existing user can still sign in here.
    await eve.sees('You already have an account');
  },
);

withAccounts(
  'invited: a group link survives a reload and an identity provider, and says whether it creates accounts',
  ['policy.sign_up=invited'],
  async ({ server, device, openProvider }) => {
    openProvider();
    const ann = await device({ permissions: ['clipboard-read', 'clipboard-write'] });
    await ann.goes(oneTimeLink(server));
    await ann.looksAt('You’ve been invited to this server');
    await ann.press('Sign up with a username');
    await ann.enters({ Username: 'gardener', Password: 'correct horse' });
    await ann.namesHerself();
    const { tokens } = await server.call('', 'SignIn.Finish', {
      installation: { secret: 'the second device of Ann' },
      proof: { name: 'gardener', answer: 'correct horse' },
    });
    await ann.press('It was me');
    const call = (method, request) => server.call(tokens.access_token, method, request);
    const { conversation_id } = await call('Groups.Create', { request_id: 'group', name: 'Boats', join_rule: 'OPEN' });
    await ann.goes(`#/c/${conversation_id}`);
    await ann.press('Copy invite link');
    await ann.sees(/^Copied$/);
    const link = await ann.page.evaluate(() => navigator.clipboard.readText());
    const { link: approved } = await call('Groups.CreateLink', { conversation_id, needs_approval: true });

    const bob = await device();
    await bob.context.route(/fonts\.googleapis/, (r) => r.abort()); // The provider's page asks for a font.
    await bob.goes(`#/c/${conversation_id}/join/${approved.token}`);
    await bob.looksAt('this link can’t create an account');
    assert.equal(await signUpButton(bob).count(), 0);
    await bob.page.goto(link);
    await bob.page.reload();
    await bob.sees('You’ve been invited to this chat');
    await bob.press('Continue with Harbour ID');
    await bob.enters({ 'Enter any login': 'bob', 'and password': 'any' });
    await bob.press('Continue');
    await bob.enters({ 'Your name': 'Bob' });
    await bob.done();
    await bob.press('Join');
    await ann.sees(/Bob\W+joined/);

    await ann.goes(`#/c/${conversation_id}/details`);
    await ann.page.getByText('Links', { exact: true }).click();
    await ann.sees('Joined: 1 · Lets new people sign up');
    await ann.sees('Requires approval · Existing accounts only');
  },
  { sendsMail: false },
);

withAccounts(
  'closed: the sign-in screen offers no sign-up, and a provider creates no account',
  ['policy.sign_up=closed'],
  async ({ device, openProvider }) => {
    openProvider();
    const eve = await device();
    await eve.context.route(/fonts\.googleapis/, (r) => r.abort());
    await eve.looksAt('This server isn’t accepting new accounts');
    assert.equal(await signUpButton(eve).count(), 0);
    await eve.press('Continue with Harbour ID');
    await eve.enters({ 'Enter any login': 'eve', 'and password': 'any' });
    await eve.press('Continue');
    await eve.sees('Couldn’t create an account');
  },
  { sendsMail: false },
);

withAccounts(
  'deleted: the last screen leads to the sign-in form',
  [],
  async ({ device }) => {
    const ann = await device();
    await ann.press('Sign up with a username');
    await ann.enters({ Username: 'gardener', Password: 'correct horse' });
    await ann.namesHerself();
    await ann.goes('#/settings/account');
    await ann.deletes();
    await ann.press('Sign in');
    await ann.sees('Sign in or create');
  },
  { sendsMail: false },
);
