// A new user's first steps, and personal invite links.

import { chatListPlaceholders } from '../../slots/chat-list.ts';
import { routePanes } from '../../slots/shell.ts';
import { Lazy } from '../../ui/lazy.tsx';

chatListPlaceholders.add(() => <Lazy load={() => import('./get-started.tsx')} name="GetStarted" />);

routePanes.add(
  (at) =>
    at.at === 'invite' && <Lazy key={at.link} load={() => import('./invite.tsx')} name="InviteScreen" props={at} />,
);
