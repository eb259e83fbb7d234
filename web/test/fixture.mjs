// Test users, with their actions and assertions in a browser. Elements are located by role and name, as with a screen
// reader.

import { spawnSync } from 'node:child_process';
import assert from 'node:assert/strict';
import { isDeepStrictEqual } from 'node:util';
import { chromium } from 'playwright-core';
import { installClock } from './fake-clock.mjs';
import { NetworkProxy } from './proxy.mjs';
import { Server } from './server.mjs';

/** defaultTimeout limits each wait, in ms. Only a failing test waits that long. */
const defaultTimeout = 40_000;

/**
 * The Omnibox features load extra pages in every window. The rest repeat Playwright's default list, which this list
 * replaces.
 */
const disabledFeatures = [
  'WebUIOmniboxPopup',
  'WebUIOmniboxAimPopup',
  'WebUIOmniboxFullPopup',
  'InitialWebUI',
  'WebUIReloadButton',
  'PreloadTopChromeWebUI',
  'SpareRendererForSitePerProcess',
  'AvoidUnnecessaryBeforeUnloadCheckSync',
  'AvoidCorsURLLoaderRestartOnRedirect',
  'DestroyProfileOnBrowserClose',
  'HttpsUpgrades',
  'HttpsFirstBalancedModeAutoEnable',
  'LensOverlay',
  'MediaRouter',
  'PaintHolding',
  'ThirdPartyStoragePartitioning',
  'Translate',
  'OptimizationHints',
  'NetworkTimeServiceQuerying',
  'AimEnabled',
];

/** The largest tier saves CPU time: it plays no animations, and does not record the service worker's requests. */
const savesCpu = process.env.TIER === 'rest';
if (savesCpu) process.env.PLAYWRIGHT_DISABLE_SERVICE_WORKER_NETWORK = '1';

export const which = (program) => spawnSync('which', [program], { encoding: 'utf8' }).stdout.trim();

/** launch starts a Chromium with a fake microphone and camera. */
export function launch(executablePath, flags = [], env = process.env) {
  assert.ok(executablePath, 'chromium is not installed');
  const args = [
    '--use-fake-device-for-media-stream',
    '--auto-accept-this-tab-capture',
    '--disable-gpu',
    `--disable-features=${disabledFeatures}`,
  ];
  return chromium.launch({ executablePath, env, args: [...args, ...flags], chromiumSandbox: false }); // Containers often forbid the sandbox.
}

/** The headless shell always denies notifications and the microphone, so it can test neither granting nor denying them. */
const needsFullBrowser = ({ permissions } = {}) =>
  permissions?.length === 0 || permissions?.some((p) => p === 'notifications' || p === 'microphone');

/** All tests share one browser and one server. Each test has its own users. */
export const shared = {
  /** With preferShell, start uses Chromium's headless shell if it is installed: it needs about a fifth less CPU time. */
  async start({ preferShell = false } = {}) {
    this.server = await Server.start(
      'tenants.demo.policy.revoke_direct_by_either=true',
      'tenants.demo.policy.revoke_window_direct=unlimited',
      'tenants.demo.push.insecure_endpoints=true',
      'tenants.demo.push.wait=100ms',
    );
    const shell = preferShell && which('chromium-headless-shell');
    this.browser = await (shell ? launch(shell) : this.fullBrowser());
  },
  /** fullBrowser returns the full Chromium. The first call launches it, with these command-line flags. */
  fullBrowser(...flags) {
    return (this.full ??= launch(which('chromium'), flags));
  },
  /**
   * context opens an empty browser profile. Unless `settings.serviceWorkers` is set, the service worker waits for
   * installWorker. `fakeClock` enables passTime.
   */
  async context({ fakeClock, ...settings } = {}) {
    const browser = needsFullBrowser(settings) ? await this.fullBrowser() : this.browser;
    const context = await browser.newContext({
      viewport: { width: 1280, height: 800 },
      locale: 'en-GB',
      reducedMotion: savesCpu ? 'reduce' : 'no-preference',
      ...settings,
    });
    context.setDefaultTimeout(defaultTimeout);
    if (!settings.serviceWorkers) await context.addInitScript(holdWorker);
    if (fakeClock) await installClock(context);
    return context;
  },
  async stop() {
    for (const browser of new Set([this.browser, await this.full])) await browser?.close();
    await this.server?.stop();
  },
};

let fixtures = 0;
let groups = 0;

/** Fixture holds the users of one test. */
export class Fixture {
  number = ++fixtures;
  people = [];

  /** person signs a new user in, in their own browser. `settings` is passed to Playwright's newContext. */
  async person(name, settings) {
    return this.#browsing(await this.apiUser(name), settings);
  }

  /** visitor is like person, for the demo users ann, bob and cat. The test's server must come from Server.town. */
  visitor(name, settings) {
    const person = new Person(name, name.toLowerCase(), this.server);
    this.people.push(person);
    return this.#browsing(person, settings);
  }

  /** device signs a person in on another device, with its own browser. */
  device({ name, id, server }, device, settings) {
    const person = Object.assign(new Person(name, id, server), { device });
    this.people.push(person);
    return this.#browsing(person, settings);
  }

  /** signedOutDevice opens the sign-in screen in a new browser of a person. */
  signedOutDevice({ name, id, server }) {
    const person = new Person(name, id, server);
    this.people.push(person);
    return this.#browsing(person, undefined, false);
  }

  async #browsing(person, settings, signedIn = true) {
    person.link = await NetworkProxy.open(person.server.port);
    person.context = await shared.context(settings);
    person.context.on('request', (r) => person.requests.add(new URL(r.url()).origin));
    person.context.on('console', (m) => {
      if (m.type() === 'error') person.errors.push(m.text());
    });
    person.context.on('weberror', (e) => person.errors.push(String(e.error().stack)));
    if (signedIn) await person.opensApp();
    else {
      person.page = await person.context.newPage();
      await person.page.goto(person.link.url);
    }
    return person;
  }

  /** apiUser creates a user without a browser, for API calls only. */
  async apiUser(name) {
    const person = new Person(name, `${name.toLowerCase()}-${this.number}`, this.server);
    this.people.push(person);
    await person.call('Profiles.Change', { request_id: 'name', first_name: name });
    return person;
  }

  /** unnamedUser is an apiUser without a name. */
  unnamedUser(i) {
    return new Person('', `passer-${this.number}-${i}`);
  }

  /** direct opens an accepted direct chat between two users, and returns its ID. */
  async direct(one, other) {
    await other.call('Directs.Open', { user_id: one.id });
    const { conversation_id } = await one.call('Directs.Open', { user_id: other.id }); // This accepts the request.
    // The conversation notifies both users shortly after its reply. Only then do their privacy rules take the chat
    // into account.
    for (const p of [one, other]) await p.isIn(conversation_id);
    return conversation_id;
  }

  /** manyChats gives a user `count` direct chats. Each has one message, which is "note" and its number. */
  async manyChats(owner, count) {
    let next = 0;
    const openChats = async () => {
      while (next < count) {
        const i = next++;
        const peer = this.unnamedUser(`${count}-${i}`);
        await peer.call('Profiles.Change', { first_name: `Peer ${i}` });
        const { conversation_id } = await peer.call('Directs.Open', { user_id: owner.id });
        await owner.call('Directs.Open', { user_id: peer.id });
        await peer.says(conversation_id, `note ${i}`);
      }
    };
    await Promise.all(Array.from({ length: 8 }, openChats));
  }

  /** chat creates Ann and Bob, and opens their chat in Ann's browser. Bob has no browser. */
  async chat(settings) {
    const [ann, bob] = [await this.person('Ann', settings), await this.apiUser('Bob')];
    const talk = await this.direct(ann, bob);
    await ann.opens('Bob');
    return { ann, bob, talk };
  }

  /** group makes a group. The first person is its owner. */
  async group(name, owner, ...members) {
    const { conversation_id } = await owner.call('Groups.Create', {
      request_id: `group ${++groups}`,
      name,
      join_rule: 'OPEN',
    });
    return this.#filled(conversation_id, owner, members);
  }

  /** tribe is like group. about is the request of Tribes.Create. */
  async tribe(about, owner, ...members) {
    const { conversation_id } = await owner.call('Tribes.Create', { request_id: `tribe ${++groups}`, ...about });
    return this.#filled(conversation_id, owner, members);
  }

  async #filled(conversation_id, owner, members) {
    for (const m of members) await m.call('Groups.Join', { conversation_id });
    for (const p of [owner, ...members]) await p.isIn(conversation_id);
    return conversation_id;
  }

  /** screenshot saves a user's screen in light, dark and phone variants, if SCREENSHOTS names a folder. */
  async screenshot({ page }, name) {
    if (!process.env.SCREENSHOTS) return;
    const size = page.viewportSize();
    for (const [view, colorScheme, viewport] of [
      ['phone', 'light', { width: 390, height: 780 }],
      ['dark', 'dark', size],
      ['light', 'light', size],
    ]) {
      await page.emulateMedia({ colorScheme });
      await page.setViewportSize(viewport);
      await page.screenshot({ path: `${process.env.SCREENSHOTS}/${name}-${view}.png`, animations: 'disabled' });
    }
  }

  /** end closes all browsers. It fails if a page logged an error or sent a request to a third party. */
  async end() {
    try {
      await this.#close();
    } finally {
      await this.pushes?.stop();
      await this.model?.stop();
      await this.server?.stop();
    }
  }

  async #close() {
    for (const p of this.people.filter((p) => p.context)) {
      // Browsers log each failed connection. Ignore these errors if the test cut the network.
      const errors = p.errors.filter(
        (e) =>
          (!p.link.wasDown || !/net::ERR_|closed before receiving a handshake/.test(e)) &&
          !e.includes('already in CLOSING') && // A call can coincide with the server's close frame, as at a sign-out.
          !p.refusals.some((status) => e.includes(`a status of ${status}`)),
      );
      await p.context.close();
      await p.link.close();
      p.requests.delete(p.link.url);
      assert.deepEqual([...p.requests], [], `${p.name}'s page asked other servers`);
      assert.deepEqual(errors, [], `the console of ${p.name}'s page has errors`);
    }
  }
}

class Person {
  requests = new Set(); // The origins that this user's pages have requested.
  device = 'browser';
  errors = [];
  refusals = []; // The HTTP error statuses that the test expects. Browsers log each as an error.

  constructor(name, id, server = shared.server) {
    Object.assign(this, { name, id, server, token: server.token(id, 'another') });
  }

  call(method, request) {
    return this.server.call(this.token, method, request);
  }

  /** says sends a message from another device, on which the user has read the chat. */
  async says(conversation_id, text, more) {
    const request = { conversation_id, content: { text: { text } }, last_seen_seq: Number.MAX_SAFE_INTEGER, ...more };
    return (await this.call('Messages.Send', request)).seq;
  }

  /** dialog fetches a conversation from the first page of the user's chat list. */
  async dialog(conversation_id) {
    return (await this.call('Dialogs.List')).dialogs?.find((d) => d.conversation_id === conversation_id);
  }

  /** isIn waits until a conversation is in the user's chat list, which the server updates shortly after its reply. */
  async isIn(conversation_id) {
    await until(true, async () => Boolean(await this.dialog(conversation_id)));
  }

  /**
   * hasSide waits until a direct conversation has applied the user's block ('CLOSED') or unblock (undefined). The
   * screen updates earlier.
   */
  async hasSide(conversation_id, side) {
    await until(side, async () => (await this.dialog(conversation_id)).side);
  }

  signInLink() {
    return `${this.link.url}/#token=${this.server.token(this.id, this.device)}`;
  }

  /** opensApp opens the client by the sign-in link. */
  async opensApp() {
    this.page = await this.context.newPage();
    await this.page.goto(this.signInLink());
    await this.page.getByRole('navigation').first().waitFor();
  }

  /** closesPage closes the page without notifying the server. */
  async closesPage() {
    await this.page.close();
  }

  /** storedData returns the contents of the browser's storage, as text. */
  storedData() {
    return this.page.evaluate(stored);
  }

  get chats() {
    return this.page.getByRole('region', { name: 'Chats' });
  }
  get log() {
    return this.page.getByRole('log', { name: 'Messages' });
  }
  get field() {
    return this.page.getByRole('textbox', { name: 'Message' });
  }
  get search() {
    return this.page.getByRole('searchbox', { name: 'Search chats' });
  }
  row(chat) {
    return this.chats.getByRole('link', { name: chat });
  }

  async opens(chat) {
    await this.row(chat).click();
    // A side panel that is still open can also have the chat's name in its label.
    await this.page.getByRole('region', { name: chat }).and(this.page.locator(':not(.side-panel)')).waitFor();
  }

  async writes(text) {
    await this.field.fill(text);
    await this.field.press('Enter');
  }

  async sees(text) {
    await this.log.getByText(text, { exact: true }).first().waitFor();
  }
  async seesNoMore(text) {
    await this.log.getByText(text, { exact: true }).waitFor({ state: 'detached' });
  }

  /** chooses selects an action from a message's context menu. */
  async chooses(action, text) {
    await this.log.getByText(text, { exact: true }).first().click({ button: 'right' });
    await this.page.getByRole('menuitem', { name: action }).click();
  }

  async edits(text, to) {
    await this.chooses('Edit', text);
    await this.writes(to);
  }

  async answers(text, words) {
    await this.chooses(/^Reply$/, text);
    await this.writes(words);
  }

  async revokes(text) {
    await this.chooses('Delete for everyone', text);
    await this.page.getByRole('dialog').getByRole('button', { name: 'Delete for everyone' }).click();
  }

  async reacts(emoji, text) {
    await this.log.getByText(text, { exact: true }).first().click({ button: 'right' });
    await this.page.getByRole('button', { name: `React with ${emoji}` }).click();
  }

  /** begins types a draft without sending it. */
  async begins(text) {
    await this.field.pressSequentially(text);
  }

  /** installWorker installs the service worker, and waits until the page can start offline. */
  async installWorker() {
    const installed = this.page.evaluate(async () => {
      dispatchEvent(new Event('install-worker'));
      const { serviceWorker } = navigator;
      if (!serviceWorker.controller)
        await new Promise((resolve) => serviceWorker.addEventListener('controllerchange', resolve));
    });
    await inTime(installed, `installing ${this.name}'s service worker`);
  }

  /** goesOffline cuts the network, and waits for the offline banner. */
  async goesOffline() {
    await this.installWorker();
    this.link.cut();
    await this.page.getByText('You’re offline.').waitFor();
  }

  /** reads returns all matches of a pattern in the message list, in order. */
  async reads(pattern) {
    return (await this.log.innerText()).match(pattern) ?? [];
  }
}

/** inTime fails, with the caller's stack, if `work` hangs. By default, it outlasts the waits inside `work`. */
export function inTime(work, what, ms = 3 * defaultTimeout) {
  const { promise, reject } = Promise.withResolvers();
  const timer = setTimeout(reject, ms, new Error(`${what} did not finish in ${ms} ms`));
  return Promise.race([work, promise]).finally(() => clearTimeout(timer));
}

/**
 * until polls `look` until its result deeply equals `want`. A TypeError is retried too, so that `look` can read a field
 * of an object that does not exist yet. Other errors fail at once.
 */
export async function until(want, look) {
  const end = Date.now() + defaultTimeout;
  for (;;) {
    try {
      const got = await look();
      if (isDeepStrictEqual(got, want)) return;
      if (Date.now() > end) assert.deepEqual(got, want);
    } catch (error) {
      if (!(error instanceof TypeError) || Date.now() > end) throw error;
    }
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
}

/**
 * holdWorker runs in a page. It delays the service worker, because most tests do not need it to download the whole
 * app.
 */
function holdWorker() {
  const { serviceWorker } = navigator;
  if (!serviceWorker || serviceWorker.controller) return;
  const register = serviceWorker.register.bind(serviceWorker);
  const wanted = new Promise((resolve) => addEventListener('install-worker', resolve));
  serviceWorker.register = (...what) => wanted.then(() => register(...what));
}

/** stored runs in a page, and returns everything that it keeps on the device. */
async function stored() {
  const done = (request) =>
    new Promise((resolve) => {
      request.onsuccess = () => resolve(request.result);
    });
  const all = [{ ...localStorage }, { ...sessionStorage }];
  for (const { name } of await indexedDB.databases()) {
    const db = await done(indexedDB.open(name));
    for (const store of db.objectStoreNames) all.push(await done(db.transaction(store).objectStore(store).getAll()));
    db.close();
  }
  return JSON.stringify(all);
}

/** typeConfirmation enters the username or code that the "Delete account" sheet asks for. */
export async function typeConfirmation(sheet) {
  const prompt = await sheet.getByText('to confirm:').innerText();
  await sheet.getByRole('textbox').fill(prompt.split(': ')[1]);
}
