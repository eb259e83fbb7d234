// How a group or channel looks, to who is in it and to who may join.

import type { ComponentChildren } from 'preact';
import { titleOf } from '../dialogs/list.tsx';
import { ChatFace } from '../ui/avatar.tsx';
import type { Dialog } from '../store/dialog.ts';
import { howMany } from './presence.ts';

export function Portrait({
  dialog: d,
  says,
  children,
}: {
  dialog: Dialog;
  says?: string;
  children?: ComponentChildren;
}) {
  return (
    <div class="profile">
      <ChatFace dialog={d} size={88} />
      <h2 dir="auto">{titleOf(d)}</h2>
      <p class="small soft">{howMany(d)}</p>
      {says && (
        <p class="bio" dir="auto">
          {says}
        </p>
      )}
      {children}
    </div>
  );
}
