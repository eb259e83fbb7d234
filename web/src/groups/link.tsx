// The address of an open group or channel: whoever has it may join.

import { useSignal } from '@preact/signals';
import { toChat } from '../route.ts';
import { t } from '../text/all.ts';

const linkTo = (conversation: number, further?: 'room') => `${location.origin}${location.pathname}${toChat(conversation, further)}`;

/** linked is the conversation to which a text leads: a link, or its number. */
export function linked(text: string): number | undefined {
  const number = Number(/^(?:.*#\/c\/)?(\d{6,16})(?:\/\S*)?$/.exec(text.trim())?.[1]);
  return Number.isSafeInteger(number) ? number : undefined;
}

/** Link shows the address. room is what that of a room is called. */
export function Link({ conversation, room }: { conversation: number; room?: string }) {
  const copied = useSignal(false);
  const link = linkTo(conversation, room ? 'room' : undefined);
  const copy = async () => {
    await navigator.clipboard.writeText(link);
    copied.value = true;
  };
  return (
    <li><span class="grow"><b>{room ?? t.inviteLink}</b><br /><span class="small soft link">{link}</span></span>
      {navigator.clipboard && <button type="button" class="button little" aria-live="polite" onClick={() => void copy()}>{copied.value ? t.copied : t.copy}</button>}</li>
  );
}
