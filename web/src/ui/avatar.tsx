// Faces: people are round, groups and channels are square, tribes are hexagons. Without a picture they have
// their initials on a colour of their own. Assistants have a sign that nobody else can have.

import { useSignal } from '@preact/signals';
import type { ComponentChildren } from 'preact';
import { open } from '../api/socket.ts';
import { isAssistant, type Dialog } from '../store/dialog.ts';
import { nameOf, person } from '../store/state.ts';
import { Icon } from './icons.tsx';
import { Lazy } from './lazy.tsx';

/** hue is the same for the same id everywhere, so that a name has one colour. */
export function hue(id: string | number): number {
  let h = 7;
  for (const c of String(id)) h = (h * 31 + c.charCodeAt(0)) % 997;
  return Math.round((h * 137.5) % 360);
}

function initials(name: string): string {
  const words = name
    .replace(/[^\p{L}\p{N}\s]/gu, ' ')
    .trim()
    .split(/\s+/);
  const first = (word = '') => [...word][0] ?? '';
  return (first(words[0]) + (words.length > 1 ? first(words.at(-1)) : '')).toUpperCase() || '#';
}

/** isArt says whether an address is that of a picture that comes with the page. Other people choose it, so no other address is loaded. */
export const isArt = (address = '') => /^\/art\/[\w-]+\.svg$/.test(address);

interface Shape {
  id: string | number;
  name: string;
  picture?: string;
  size?: number;
  shape?: 'group' | 'tribe';
  here?: boolean;
  children?: ComponentChildren;
}

const photos = () => import('../files/avatar-photo.tsx');

/** Face is a picture without words: the name is beside it. */
export function Face({ id, name, picture, size, shape, here, children }: Shape) {
  const missing = useSignal(''); // A picture that could not be loaded, for example without a network.
  if (isAssistant(`${id}`))
    return (
      <span class="face tribe model" style={size ? { '--d': `${size}px` } : undefined} aria-hidden="true">
        <Icon name="ask" />
      </span>
    );
  return (
    <span
      class={`face${shape ? ` ${shape}` : ''}${here ? ' here' : ''}`}
      style={{ '--h': hue(id), ...(size && { '--d': `${size}px` }) }}
      aria-hidden="true"
    >
      {picture && isArt(picture) && picture !== missing.value ? (
        <img
          src={picture}
          alt=""
          onError={() => {
            missing.value = picture;
          }}
        />
      ) : (
        initials(name)
      )}
      {picture?.startsWith('kith-') && (
        <Lazy load={photos} what="FacePhoto" props={{ user: String(id), file: picture }} quiet />
      )}
      {children}
    </span>
  );
}

export function PersonFace({ id, size, presence }: { id: string; size?: number; presence?: boolean }) {
  const p = person(id);
  if (p.gone)
    return (
      <span class="face gone" style={size ? { '--d': `${size}px` } : undefined} aria-hidden="true">
        <Icon name="people" />
      </span>
    );
  return (
    <Face id={id} name={nameOf(p)} picture={p.avatar} size={size} here={presence && open.value && p.presence?.online} />
  );
}

export function ChatFace({ dialog, size }: { dialog: Dialog; size?: number }) {
  const person = dialog.peer || dialog.info?.page_of;
  if (person) return <PersonFace id={person} size={size} presence={Boolean(dialog.peer)} />;
  return (
    <Face
      id={dialog.conversation_id!}
      name={dialog.info?.name ?? ''}
      size={size}
      shape={dialog.info?.type === 'TRIBE' ? 'tribe' : 'group'}
    />
  );
}
