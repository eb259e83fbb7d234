// Divides the web client into a few dozen files. Automatic code splitting would emit one file for each of several
// hundred dynamic imports, and the service worker would need a request for each.

import type { Rolldown } from 'vite';

/**
 * The directories of src in each file. A file also gets the modules that it imports, unless an earlier file has
 * them, so it depends only on earlier files.
 */
const chunks = {
  session: ['offline.ts', 'api', 'messaging/push/alerts.ts', 'messaging/push/offer.tsx'],
  'sign-in': ['identity/accounts/sign-in.tsx', 'identity/legal/onboarding.tsx', 'users/start'],
  chat: [
    'messaging/messages',
    'chats/dialogs',
    'messaging/files',
    'messaging/cards',
    'messaging/stickers',
    'messaging/gifs',
    'messaging/search',
    'chats/folders',
    'automation/inline',
    'automation/translate',
    'billing/sponsored',
    'moderation/service',
    'components',
    'store',
    'ui',
  ],
  encryption: ['e2ee/encryption'],
  calls: ['messaging/calls'],
  groups: ['app/conversation', 'messaging/threads', 'chats/groups', 'chats/public', 'chats/rooms', 'automation/bots'],
  settings: [
    'app/settings',
    'users/profiles',
    'identity/accounts',
    'users/people',
    'identity/legal',
    'messaging/push',
    'billing/ads',
    'billing/premium',
    'billing/payments',
    'identity/import',
    'identity/diagnostics',
  ],
  assistant: ['automation/assistant', 'messaging/catchup'],
  agents: ['automation/agents'],
  nearby: ['location/nearby', 'location/live', 'location/map', 'location/towns'],
  tribes: ['community/tribes', 'community/feed', 'community/albums', 'community/meetups'],
  cases: [
    'moderation/cases',
    'moderation/help',
    'moderation/sanctions',
    'moderation/rights',
    'moderation/audit',
    'moderation/account-cases',
  ],
  staff: ['moderation/staff'],
  'import-chat': ['messaging/imports'],
  portal: ['platform/portal'],
};

/** Large libraries and data. Each stays in a file of its own, with the modules that import it statically. */
const large =
  /node_modules\/(h3-js|leaflet|livekit-client|age-encryption|mediabunny|@zip\.js|chrono-node|lowlight|highlight\.js|cally|@use-gesture|ical\.js|csv-parse|libphonenumber-js|@exodus\/bytes)\/|\?raw$|\/i18n\/errors\/|\/(en|ru|zh)\.ts$/;

function importsLarge(id: string, context: Rolldown.ChunkingContext, visited = new Set<string>()): boolean {
  if (visited.has(id)) return false;
  visited.add(id);
  const imported = context.getModuleInfo(id)?.importedIds ?? [];
  return large.test(id) || imported.some((next) => importsLarge(next, context, visited));
}

/** groups is the value of Rolldown's codeSplitting.groups. */
export const groups: Rolldown.CodeSplittingGroup[] = [
  { name: 'first', tags: ['$initial'] },
  { name: 'uploads', test: /\/sdk\/typescript\/src\/(uploads|encryption\/attachments)\.ts$/ },
  ...Object.entries(chunks).map(([chunk, directories]) => ({
    debugName: chunk,
    test: new RegExp(`/web/src/(${directories.join('|')})(/|$)`),
    name: (id: string, context: Rolldown.ChunkingContext) => (importsLarge(id, context) ? null : chunk),
  })),
  { name: 'files', test: /\/messaging\/files\/(local|encrypted)\.ts$/ },
];
