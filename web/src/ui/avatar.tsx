// Avatars are round for users, square for groups and channels, and hexagonal for tribes. They fall back to
// initials on a colored background. Assistants use a reserved icon.

import { useSignal } from '@preact/signals';
import type { ComponentChildren } from 'preact';
import { connected } from '../api/socket.ts';
import { isAssistant, isSaved, isService, type Dialog } from '../store/dialog.ts';
import { nameOf, person } from '../store/state.ts';
import { Icon } from './icons.tsx';
import { hue, initials } from '@kith/sdk/avatar';
import { Slot } from '../slot.ts';

export { hue };

/**
 * isBundledImage reports whether a URL refers to an image that ships with the app. Image URLs come from
 * other users, so no other URL may be loaded.
 */
export const isBundledImage = (address = '') => /^\/art\/[\w-]+\.svg$/.test(address);

interface AvatarProps {
  id: string | number;
  name: string;
  image?: string;
  size?: number;
  shape?: 'group' | 'tribe';
  here?: boolean;
  children?: ComponentChildren;
}

/** Slots for the uploaded photo of a user and of a group. */
export const personPhotos = new Slot<[user: string, file: string]>();
export const groupPhotos = new Slot<[conversation: number, file: string]>();

/** Avatar is hidden from screen readers, so callers must show the name next to it. */
export function Avatar({ id, name, image, size, shape, here, children }: AvatarProps) {
  const missing = useSignal(''); // URL of an image that failed to load.
  if (isAssistant(`${id}`))
    return (
      <span class="avatar tribe model" style={size ? { '--d': `${size}px` } : undefined} aria-hidden="true">
        <Icon name="ask" />
      </span>
    );
  return (
    <span
      class={`avatar${shape ? ` ${shape}` : ''}${here ? ' online' : ''}`}
      style={{ '--h': hue(id), ...(size && { '--d': `${size}px` }) }}
      aria-hidden="true"
    >
      {image && isBundledImage(image) && image !== missing.value ? (
        <img
          src={image}
          alt=""
          onError={() => {
            missing.value = image;
          }}
        />
      ) : (
        initials(name)
      )}
      {image?.startsWith('kith-') && personPhotos.first(String(id), image)}
      {children}
    </span>
  );
}

interface PersonAvatarProps {
  id: string;
  size?: number;
  presence?: boolean;
  /** The name of an imported author. Without an ID, its initials are shown in an outline, unlike any account. */
  importedName?: string;
}

export function PersonAvatar({ id, size, presence, importedName }: PersonAvatarProps) {
  if (!id && importedName)
    return (
      <span
        class="avatar imported"
        style={{ '--h': hue(importedName), ...(size && { '--d': `${size}px` }) }}
        aria-hidden="true"
      >
        {initials(importedName)}
      </span>
    );
  const p = person(id);
  if (p.gone)
    return (
      <span class="avatar gone" style={size ? { '--d': `${size}px` } : undefined} aria-hidden="true">
        <Icon name="people" />
      </span>
    );
  return (
    <Avatar
      id={id}
      name={nameOf(p)}
      image={p.avatar}
      size={size}
      here={presence && connected.value && p.presence?.online}
    />
  );
}

export function ChatAvatar({ dialog, size }: { dialog: Dialog; size?: number }) {
  if (isSaved(dialog) || isService(dialog))
    return (
      <span class="avatar saved" style={size ? { '--d': `${size}px` } : undefined} aria-hidden="true">
        <Icon name={isSaved(dialog) ? 'bookmark' : 'megaphone'} />
      </span>
    );
  const person = dialog.peer || dialog.info?.page_of;
  if (person) return <PersonAvatar id={person} size={size} presence={Boolean(dialog.peer)} />;
  return <GroupAvatar group={{ ...dialog.info, conversation_id: dialog.conversation_id }} size={size} />;
}

interface GroupAvatarProps {
  group: { conversation_id?: number; type?: string; name?: string; photo?: string };
  size?: number;
}

export function GroupAvatar({ group: { conversation_id = 0, type, name = '', photo }, size }: GroupAvatarProps) {
  return (
    <Avatar id={conversation_id} name={name} size={size} shape={type === 'TRIBE' ? 'tribe' : 'group'}>
      {photo && groupPhotos.first(conversation_id, photo)}
    </Avatar>
  );
}
