// Rooms, which store no messages.

import { withStrings } from '../../i18n/strings.ts';
import { createItems } from '../../slots/chat-list.ts';
import { routePanes } from '../../slots/shell.ts';
import { offers } from '../../store/features.ts';
import { Lazy } from '../../ui/lazy.tsx';
import { openSheet } from '../../ui/sheet.tsx';
import { labels } from './labels.ts';

const openNewRoom = async (): Promise<void> => openSheet((await withStrings(import('./new.tsx'))).NewRoom);

routePanes.add(
  (at) =>
    at.at === 'chat' &&
    at.room && (
      <Lazy load={() => withStrings(import('./room.tsx'))} name="Room" props={{ conversation: at.conversation }} />
    ),
);

createItems.add(
  () =>
    offers('rooms') && {
      icon: 'chats',
      name: labels.newRoom,
      hint: labels.roomSummary,
      act: openNewRoom,
    },
);
