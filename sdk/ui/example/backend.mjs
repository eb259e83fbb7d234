// The marketplace's backend. It has no passwords, so do not expose it to a network that you do not trust.

import { createServer } from 'node:http';
import { KithServerClient } from '@kith/sdk/server';
import listings from './listings.json' with { type: 'json' };

const { HOST = '127.0.0.1', PORT = 3000, APP_ORIGIN = 'http://localhost:8081' } = process.env;
const { CHAT_URL = 'http://127.0.0.1:8000', SERVER_KEY, TOKEN_SECRET, WEBHOOK_SECRET } = process.env;
const secrets = { key: SERVER_KEY, signingKey: TOKEN_SECRET, webhookSecret: WEBHOOK_SECRET };
const kith = new KithServerClient({ url: CHAT_URL, tenant: 'market', ...secrets });
await kith.upsertUsers(['Maya', 'Leo', 'Support'].map((name) => ({ user_id: name, first_name: name })));

const announce = (conversation_id, text) =>
  kith.call('Messages.Send', { conversation_id, content: { text: { text } } });
const isProse = ({ field }) => !/\.(ext|custom\.data)$/.test(field); // These two hold an app's JSON.
const [day, month, year] = ['(?:0?[1-9]|[12]\\d|3[01])', '(?:0?[1-9]|1[0-2])', '(?:19|20)\\d\\d'];
const dateOrTime = String.raw`(?<!\d\.?)(?:${year}-${month}-${day}|${day}[.-]${month}[.-]${year}|(?:[01]?\d|2[0-3])[.:][0-5]\d)(?!\.?\d)`;
const dateOrPhone = new RegExp(String.raw`(${dateOrTime})|\+?\d(?:[ ().-]{0,2}(?!${dateOrTime})\d){8,}`, 'g');
const mask = ({ field, text }) => ({ field, text: text.replace(dateOrPhone, (_, date) => date ?? '[hidden]') });

const webhook = kith.webhookHandler({
  onCheck: ({ data }) => (data.server_key ? {} : { texts: data.texts.filter(isProse).map(mask) }),
  onEvent({ type, data }) {
    if (type === 'messages.unread')
      console.log(`Email to ${data.user_id}: ${data.event.body.unread} unread in booking ${data.in.external_id}`);
  },
});

// In production, take `user` from your own session, and `booking` from your database.
const routes = {
  '/token': ({ user, device }) => kith.createToken(user, device),
  async '/book'({ user, listing, booking }) {
    const { title, price, seller } = listings.find(({ id }) => id === listing);
    const details = { external_id: booking, custom_type: 'booking', metadata: JSON.stringify({ price }) };
    const chat = await kith.call('Groups.Create', { name: title, user_ids: [user, seller], details });
    if (chat.created) await announce(chat.conversation_id, `${user} booked this for ${price}.`);
    return String(chat.conversation_id);
  },
  async '/support'({ user, chat }) {
    const conversation_id = Number(chat);
    await kith.asUser(user).call('Groups.Get', { conversation_id }); // Fails unless the user is a member.
    const { user_ids: added } = await kith.call('Groups.Add', { conversation_id, user_ids: ['Support'] });
    await kith.call('Groups.Change', { conversation_id, details: { custom_type: 'support' } });
    if (added) await announce(conversation_id, 'Support has joined.');
  },
};

const server = createServer(async (request, response) => {
  const [path, query] = request.url.split('?');
  if (path === '/webhook') return webhook(request, response);
  response.setHeader('Access-Control-Allow-Origin', APP_ORIGIN);
  if (!routes[path]) return response.writeHead(404).end();
  try {
    response.end(await routes[path](Object.fromEntries(new URLSearchParams(query))));
  } catch (error) {
    response.writeHead(error.retryable ? 503 : 400).end(error.message);
  }
});
server.listen(PORT, HOST, () => console.log(`Listening on http://${HOST}:${server.address().port}`));
