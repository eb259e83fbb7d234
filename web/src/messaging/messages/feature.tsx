// Mentions that were typed instead of chosen.

import { mentionResolvers } from '../../store/slots.ts';

mentionResolvers.add(async (conversation, content) =>
  (await import('./typed-mentions.ts')).withTypedMentions(conversation, content),
);
