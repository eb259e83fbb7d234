// Inline bots, and the drafts of bots.

import { browserTest } from './browser-test.mjs';
import { useInlineBot } from './inline-actions.mjs';

browserTest('a user allows an inline bot, sends a result, and revokes the consent', (fixture) => useInlineBot(fixture));
