// Rooms, which store no messages.

import { t } from '../../i18n/index.ts';
import { createItems } from '../../slots/chat-list.ts';
import { routePanes } from '../../slots/shell.ts';
import { offers } from '../../store/features.ts';
import { Lazy } from '../../ui/lazy.tsx';
import { openSheet } from '../../ui/sheet.tsx';

const openNewRoom = async (): Promise<void> => openSheet((await import('./new.tsx')).NewRoom);

routePanes.add(
  (at) =>
    at.at === 'chat' &&
    at.room && <Lazy load={() => import('./room.tsx')} name="Room" props={{ conversation: at.conversation }} />,
);

createItems.add(
  () =>
    offers('rooms') && {
      icon: 'chats',
      name: t.newRoom,
      hint: t.roomSummary,
      act: openNewRoom,
    },
);
