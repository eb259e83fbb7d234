// A local replacement for the browser vendor's push service. The server, the encryption and the service worker are
// real. Only subscribing and the delivery of a push to the service worker are faked.

import assert from 'node:assert/strict';
import { createECDH, createPublicKey, randomBytes, verify } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { buffer } from 'node:stream/consumers';
import ece from 'http_ece';

export class FakePushService {
  /** The browser's current subscription, if any. */
  subscription;
  #failures = [];

  /** serve starts a push service for a user's browser. It takes effect with the next page load. */
  static async serve(person) {
    const pushes = new FakePushService();
    pushes.server = createServer((request, reply) =>
      pushes
        .#take(request)
        .catch((error) => {
          pushes.#failures.push(error);
          return 400;
        })
        .then((status) => reply.writeHead(status).end()),
    );
    await once(pushes.server.listen(0, '127.0.0.1'), 'listening');
    pushes.origin = `http://127.0.0.1:${pushes.server.address().port}`;
    await person.context.exposeFunction('pushService', (what, key) => pushes.#asked(what, key));
    await person.context.addInitScript(installFakePushManager);
    await person.installWorker();
    await pushes.#attach(person);
    return pushes;
  }

  /**
   * attach finds the service worker. Chromium accepts DevTools commands only through a tab, so an empty tab stays
   * open.
   */
  async #attach({ context, link }) {
    this.browser = await context.newCDPSession(await context.newPage());
    const found = new Promise((resolve) =>
      this.browser.on('ServiceWorker.workerRegistrationUpdated', ({ registrations }) => {
        const own = registrations.find((r) => r.scopeURL === `${link.url}/`);
        if (own) resolve({ origin: link.url, registrationId: own.registrationId });
      }),
    );
    await this.browser.send('ServiceWorker.enable');
    this.registration = await found;
    this.worker = context.serviceWorkers()[0] ?? (await context.waitForEvent('serviceworker'));
    // Keep notifications open. Chromium would close them after a few seconds, as if the server had withdrawn them.
    await this.worker.evaluate(() => {
      const show = registration.showNotification.bind(registration);
      registration.showNotification = (title, options) => show(title, { ...options, requireInteraction: true });
    });
  }

  #asked(what, key) {
    if (what === 'unsubscribe') this.subscription = undefined;
    if (what === 'subscribe') {
      const secret = createECDH('prime256v1');
      const keys = { p256dh: secret.generateKeys('base64url'), auth: randomBytes(16).toString('base64url') };
      this.subscription = { endpoint: `${this.origin}/${randomBytes(8).toString('hex')}`, keys, key, secret };
    }
    return this.subscription && { ...this.subscription, secret: undefined };
  }

  /** take handles a push from the server, and returns the HTTP status. See RFC 8030. */
  async #take(request) {
    const body = await buffer(request);
    const { endpoint, keys, key, secret } = this.subscription ?? {};
    if (this.origin + request.url !== endpoint) return 410;
    checkVapid(request.headers.authorization, Buffer.from(key), this.origin);
    assert.match(request.headers.ttl, /^\d+$/);
    assert.equal(request.headers['content-encoding'], 'aes128gcm');
    const data = ece.decrypt(body, { version: 'aes128gcm', privateKey: secret, authSecret: keys.auth }).toString();
    // Delivery fails after the test has ended. A running test would notice the missing push.
    await this.browser.send('ServiceWorker.deliverPushMessage', { ...this.registration, data }).catch(() => {});
    return 201;
  }

  /**
   * shown returns the visible notifications, as "title: body". It takes the same lock as a page; see
   * src/messaging/push/types.ts.
   */
  async shown() {
    if (this.#failures.length) throw this.#failures[0];
    return this.worker.evaluate(() =>
      navigator.locks.request('kith-notifications', async () =>
        (await registration.getNotifications()).map((n) => `${n.title}: ${n.body}`).sort(),
      ),
    );
  }

  /** click clicks the only notification, or its button with a label. Browsers let only a real click focus a tab, so that is not tested. */
  click(label) {
    return this.worker.evaluate(async (label) => {
      const [notification] = await registration.getNotifications();
      const action = label && notification.actions.find((a) => a.title === label).action;
      dispatchEvent(
        Object.assign(new NotificationEvent('notificationclick', { notification, action }), {
          waitUntil: (done) => done.catch(() => {}),
        }),
      );
    }, label);
  }

  async stop() {
    this.server.closeAllConnections();
    await new Promise((resolve) => this.server.close(resolve));
  }
}

/** checkVapid checks that a push is signed with the server key of the browser's subscription. See RFC 8292. */
function checkVapid(authorization, key, origin) {
  const [, head, claims, signature, k] = /^vapid t=([\w-]+)\.([\w-]+)\.([\w-]+), ?k=([\w-]+)$/.exec(authorization);
  assert.equal(k, key.toString('base64url'));
  const jwk = {
    kty: 'EC',
    crv: 'P-256',
    x: key.subarray(1, 33).toString('base64url'),
    y: key.subarray(33).toString('base64url'),
  };
  const signer = { key: createPublicKey({ key: jwk, format: 'jwk' }), dsaEncoding: 'ieee-p1363' };
  assert.ok(
    verify('sha256', Buffer.from(`${head}.${claims}`), signer, Buffer.from(signature, 'base64url')),
    'the signature of the push is wrong',
  );
  const { aud, exp } = JSON.parse(Buffer.from(claims, 'base64url'));
  assert.equal(aud, origin);
  assert.ok(exp * 1000 > Date.now() && exp * 1000 <= Date.now() + 86_400_000, `the signature ends at ${exp}`);
}

/** installFakePushManager runs in the page, and redirects its subscriptions to this service. */
function installFakePushManager() {
  if (!globalThis.PushManager) return;
  const subscription = (s) =>
    s
      ? {
          options: { applicationServerKey: Uint8Array.from(s.key).buffer },
          toJSON: () => ({ endpoint: s.endpoint, keys: s.keys }),
          unsubscribe: () => pushService('unsubscribe'),
        }
      : null;
  PushManager.prototype.getSubscription = async () => subscription(await pushService('get'));
  PushManager.prototype.subscribe = async ({ applicationServerKey }) =>
    subscription(await pushService('subscribe', [...applicationServerKey]));
}
