// Divides the web client into a few dozen files. Automatic code splitting would emit one file for each of several
// hundred dynamic imports, and the service worker would need a request for each.

import type { Rolldown } from 'vite';

/**
 * The directories of src in each file. A file also gets the modules that it imports, unless an earlier file has
 * them, so it depends only on earlier files.
 */
const areas = {
  session: 'offline.ts|api|push/alerts.ts|push/offer.tsx',
  'sign-in': 'accounts/sign-in.tsx|legal/onboarding.tsx|start',
  chat: 'messages|dialogs|files|cards|stickers|search|folders|inline|translate|sponsored|service|components|store|ui',
  encryption: 'encryption',
  calls: 'calls',
  groups: 'conversation|groups|public|rooms|bots',
  settings: 'settings|profiles|accounts|people|legal|push|premium|payments|import|diagnostics',
  assistant: 'assistant|catchup',
  nearby: 'nearby|location|map|towns',
  tribes: 'tribes|feed|albums|meetups',
  cases: 'cases|help|sanctions|rights|staff|audit|account-cases',
  portal: 'portal',
};

/** Large libraries and data. Each stays in a file of its own, with the modules that import it statically. */
const large =
  /node_modules\/(h3-js|leaflet|livekit-client|age-encryption|@zip\.js|chrono-node)\/|\?raw$|\/i18n\/errors\/|\/(en|ru|zh)\.ts$/;

function importsLarge(id: string, context: Rolldown.ChunkingContext, visited = new Set<string>()): boolean {
  if (visited.has(id)) return false;
  visited.add(id);
  const imported = context.getModuleInfo(id)?.importedIds ?? [];
  return large.test(id) || imported.some((next) => importsLarge(next, context, visited));
}

/** groups is the value of Rolldown's codeSplitting.groups. */
export const groups: Rolldown.CodeSplittingGroup[] = [
  { name: 'first', tags: ['$initial'] },
  ...Object.entries(areas).map(([area, directories]) => ({
    debugName: area,
    test: new RegExp(`/web/src/(${directories})(/|$)`),
    name: (id: string, context: Rolldown.ChunkingContext) => (importsLarge(id, context) ? null : area),
  })),
];
