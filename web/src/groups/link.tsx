// The addresses with which people get in: that of an open group or channel, and links with a token.

import { useSignal } from '@preact/signals';
import { toChat } from '../route.ts';
import { t } from '../i18n/all.ts';

const within = (conversation: number, token?: string) => `${toChat(conversation)}${token ? `/join/${token}` : ''}`;

/** linkTo has the token after the #, so that it is in no server's log of requests. */
export const linkTo = (conversation: number, token?: string) =>
  `${location.origin}${location.pathname}${within(conversation, token)}`;

/** parseGroupLink is where a text leads: a link, or the number of a conversation. */
export function parseGroupLink(text: string): string | undefined {
  const [, digits, token] = /^(?:.*#\/[ct]\/)?(\d{6,16})(?:\/join\/([\w-]+)|\/\S*)?$/.exec(text.trim()) ?? [];
  return Number.isSafeInteger(Number(digits)) ? within(Number(digits), token) : undefined;
}

export function Link({ conversation }: { conversation: number }) {
  const link = linkTo(conversation);
  return (
    <li>
      <span class="grow">
        <b>{t.inviteLink}</b>
        <br />
        <span class="small soft link">{link}</span>
      </span>
      <Copy text={link} />
    </li>
  );
}

export function Copy({ text }: { text: string }) {
  const copied = useSignal(false);
  const copy = async () => {
    await navigator.clipboard.writeText(text);
    copied.value = true;
  };
  return navigator.clipboard ? (
    <button type="button" class="button little" aria-live="polite" onClick={() => void copy()}>
      {copied.value ? t.copied : t.copy}
    </button>
  ) : null;
}
