// Uses the example with its backend. The seller is a plain SDK client.

import { KithClient } from '@kith/sdk';
import { defaultStrings as strings } from '@kith/ui';
import { cleanup, fireEvent, render, screen, waitFor } from '@testing-library/react-native';
import { readFileSync } from 'node:fs';
import App from '../App';

const { EXPO_PUBLIC_KITH_URL: url, EXPO_PUBLIC_BACKEND_URL: backendUrl, PHOTO } = process.env;

let seller: KithClient;

async function openClient(user: string) {
  const getToken = async () => (await fetch(`${backendUrl}/token?user=${user}&device=laptop`)).text();
  const client = await KithClient.open({ url, getToken });
  await waitFor(() => expect(client.status.value).toBe('online'));
  return client;
}

beforeEach(async () => {
  seller = await openClient('Leo');
  await render(<App />);
  await press('Sign in as Maya');
});

afterEach(async () => {
  await cleanup();
  await seller.close();
});

const press = async (name: string | RegExp) => fireEvent.press((await screen.findAllByRole('button', { name }))[0]);

/** lastIn waits until the seller's last message in a chat or thread matches `want`, and returns it. */
async function lastIn(chatId: number, want: object) {
  const timeline = seller.timeline(chatId);
  try {
    await waitFor(() => expect(timeline.messages.value.at(-1)).toMatchObject(want));
    return timeline.messages.value.at(-1);
  } finally {
    timeline.close();
  }
}

test('a buyer and a seller exchange text, photos and reactions', async () => {
  await press('Book');
  await fireEvent.changeText(await screen.findByLabelText(strings.message), 'Call +44 7700 900123');
  await press(strings.send);
  const booking = { title: 'City bike', customType: 'booking', unread: 2 };
  await waitFor(() => expect(seller.chats.value).toContainEqual(expect.objectContaining(booking)));
  const { id } = seller.chats.value.find(({ title }) => title === booking.title);
  await lastIn(id, { text: 'Call [hidden]' });

  await seller.send(id, 'Yes');
  await fireEvent(await screen.findByText('Yes'), 'longPress');
  await press(strings.reactWith('👍'));
  const { seq } = await lastIn(id, { text: 'Yes', reactions: [{ emoji: '👍', count: 1 }] });
  await seller.react(id, seq, ['👍']);
  await screen.findByText('👍 2');

  const content = (media) => ({ image: { media } });
  await seller.sendFile(id, new Uint8Array(readFileSync(PHOTO)), { name: 'bike.jpg', content });
  await screen.findByRole('link', { name: strings.contentTypes.image });
  await press(strings.attach);
  await press(strings.pickPhoto);
  await lastIn(id, { sender: 'Maya', content: { image: { media: { mime: 'image/jpeg' } } } });
});

test('they exchange thread replies in a group', async () => {
  const conversation_id = Number(await (await fetch(`${backendUrl}/book?user=Maya&listing=guitar&booking=1`)).text());
  const { seq } = await seller.call('Messages.Send', { conversation_id, content: { text: { text: 'Test ride?' } } });
  await press(/^Bookings/);
  await press(/Electric guitar/);
  await screen.findByLabelText(strings.message);
  await fireEvent(await screen.findByText('Test ride?'), 'longPress');
  await press(strings.replyInThread);
  await fireEvent.changeText(await screen.findByLabelText(strings.message), 'At six');
  await press(strings.send);

  const thread = await seller.openThread(conversation_id, seq);
  await lastIn(thread, { sender: 'Maya', text: 'At six' });
  await seller.send(thread, 'See you');
  await screen.findByText('See you');
});
