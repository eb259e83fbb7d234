// The app under test. Its URL sets the server, the user, the chat and the encryption engine.

import { indexedDbStorage, KithClient, KithError } from '@kith/sdk';
import { ChatList, ChatProvider, ChatView, PermissionDeniedError } from '@kith/ui';
import { useState } from 'react';
import { createRoot } from 'react-dom/client';
import { Text, View } from 'react-native';
import { engines } from './engines.mjs';

const query = new URLSearchParams(location.search);
const theme = query.has('fontSize') ? { fontSize: Number(query.get('fontSize')) } : undefined;
const platform = { takePhoto: () => Promise.reject(new PermissionDeniedError('camera access is denied')) };
document.dir = query.get('dir') ?? 'ltr';

/** The texts of the messages that have rendered. */
globalThis.rendered = [];

function renderMessage(message, defaultContent) {
  globalThis.rendered.push(message.text);
  return defaultContent;
}

/** With `custom` in its URL, the app lists only bookings, and replaces parts of both screens. */
const withText = (text, content) => (
  <>
    {content}
    <Text style={{ color: 'black', backgroundColor: 'white' }}>{text}</Text>
  </>
);
const listProps = query.has('custom') && {
  customType: 'booking',
  renderRow: (chat, row) => withText(chat.externalId, row),
  renderPreview: (chat, preview) => `${chat.metadata} · ${preview}`,
};
const viewProps = query.has('custom') && { renderHeader: (chat, header) => withText(chat.metadata, header) };

/** The test provides fetchToken. */
async function getToken() {
  const token = await globalThis.fetchToken();
  if (!token) throw new KithError('unauthorized', 'sign in again');
  return token;
}

function App() {
  const [chatId, setChatId] = useState();
  if (query.has('peer')) return <ChatView userId={query.get('peer')} />;
  if (!chatId) return <ChatList {...listProps} onSelect={(chat) => setChatId(chat.id)} />;
  return (
    <ChatView
      {...viewProps}
      threads={!query.has('noThreads')}
      chatId={chatId}
      renderMessage={renderMessage}
      onBack={() => setChatId(undefined)}
    />
  );
}

const options = { url: query.get('url'), userId: query.get('user'), getToken, storage: indexedDbStorage() };
globalThis.encryption = engines[query.get('engine')]?.();
const plugins = globalThis.encryption && [globalThis.encryption];
globalThis.client = await KithClient.open({ ...options, plugins });
createRoot(document.querySelector('main')).render(
  <ChatProvider client={globalThis.client} encryption={globalThis.encryption} theme={theme} platform={platform}>
    <View dir={document.dir} style={{ height: '100dvh' }}>
      <App />
    </View>
  </ChatProvider>,
);
