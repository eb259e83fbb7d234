import { plural } from '../../../i18n/plural.ts';

export const en = {
  // Approval
  connectTitle: 'Connect an agent',
  asks: (account: string) => `wants to use your account, ${account}. Choose the chats that it can read.`,
  goesTo: (host: string) =>
    `Access goes to ${host}. The agent chose its own name, so continue only if you trust this site.`,
  goesToDevice: (host: string) =>
    `Access goes to a program on this device (${host}). Any program can use this name, so continue only if you’ve just started connecting it.`,
  maySend: 'Allow sending messages',
  maySendDescription: (name: string) => `It writes as you, labeled “via ${name}”.`,
  consent:
    'You agree to share past and new messages in these chats with the agent and its AI provider. Encrypted chats can’t be shared. You can disconnect it in Settings.',
  allow: 'Allow',
  deny: 'Deny',
  returning: 'Connected. Returning to the agent…',
  invalidRequest: 'This agent can’t connect, because its request isn’t valid.',
  returnTo: (host: string) => `Return to ${host}`,
  adultsOnly: 'Only adults can connect agents.',

  // Settings
  unavailable: 'This server doesn’t allow connecting agents.',
  howToConnect: 'To connect an AI agent, add this address to it as an MCP server.',
  reads: 'Can read',
  readsAndSends: 'Can read and send',
  noChats: 'No chats',
  connected: 'Connected',
  chooseChats: 'Choose chats',
  disconnect: 'Disconnect',
  disconnectQuestion: (name: string) => `Disconnect ${name}?`,
  disconnectDescription: 'The agent loses access immediately. It may keep what it has already read.',

  // Receipts
  receipts: 'Activity',
  noReceipts: 'No activity yet',
  tools: {
    list_chats: 'List chats',
    catch_up: 'Read unread messages',
    search_messages: 'Search',
    read_messages: 'Read a chat',
    send_message: 'Send a message',
  },
  refused: 'Failed',
  read: plural('en', { one: 'Read # message', other: 'Read # messages' }),
  sent: 'Sent 1 message',
};

export type Strings = typeof en;
