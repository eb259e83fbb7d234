// Public chats, and links to usernames.

import { routePanes } from '../../slots/shell.ts';
import { Lazy } from '../../ui/lazy.tsx';

routePanes.add(
  (at) => at.at === 'public' && <Lazy load={() => import('./directory.tsx')} name="PublicRoute" props={at} />,
);
