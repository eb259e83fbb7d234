// The profile card of a group or channel, shown on the details and join screens.

import type { ComponentChildren } from 'preact';
import { titleOf } from '../../store/titles.ts';
import { ChatAvatar } from '../../ui/avatar.tsx';
import type { Dialog } from '../../store/dialog.ts';
import { memberCountLabel } from './presence.ts';

export function GroupHeader({
  dialog: d,
  description,
  children,
}: {
  dialog: Dialog;
  description?: string;
  children?: ComponentChildren;
}) {
  return (
    <div class="profile">
      <ChatAvatar dialog={d} size={88} />
      <h2 dir="auto">{titleOf(d)}</h2>
      <p class="small soft">{memberCountLabel(d)}</p>
      {description && (
        <p class="bio" dir="auto">
          {description}
        </p>
      )}
      {children}
    </div>
  );
}
