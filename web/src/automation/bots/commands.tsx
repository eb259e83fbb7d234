// The list of bot commands, which opens from a button or when the draft starts with "/".

import { useSignal } from '@preact/signals';
import type { RefObject } from 'preact';
import { useEffect, useLayoutEffect } from 'preact/hooks';
import type { BotMenuResponse } from '@kith/sdk/types';
import { draftIn, saveDraft, setDraft } from '../../store/drafts.ts';
import type { Dialog } from '../../store/dialog.ts';
import { PersonAvatar } from '../../ui/avatar.tsx';
import { addressCommand, sendMessage } from './send.ts';
import { strings } from './strings.ts';

interface Props {
  dialog: Dialog;
  bots: NonNullable<BotMenuResponse['bots']>;
  field: RefObject<HTMLTextAreaElement | null>;
  refresh: () => void;
}

export function CommandMenu({ dialog: d, bots, field, refresh }: Props) {
  const conversation = d.conversation_id!;
  const { text = '', reply_seq } = draftIn(conversation);
  const toggled = useSignal<boolean | undefined>(undefined);
  const cursor = useSignal(0);
  useLayoutEffect(() => {
    [toggled.value, cursor.value] = [undefined, 0];
  }, [text]);
  const open = toggled.value ?? text.startsWith('/');
  useEffect(() => {
    if (open) refresh(); // No event announces that a bot has changed its commands.
  }, [open]);

  const all = bots.flatMap(({ bot_id, commands = [] }) =>
    commands.map((c) => ({ ...c, bot_id, text: addressCommand(d, `/${c.command}`, bot_id) })),
  );
  const typed = text.toLowerCase();
  // An exact match comes first, so that Enter after "/stop" does not send "/stopall".
  const isExact = (c: (typeof all)[number]) => Number(`/${c.command}` === typed);
  const shown = all.filter((c) => open && c.text.startsWith(typed)).sort((a, b) => isExact(b) - isExact(a));
  const selected = Math.min(cursor.value, shown.length - 1);
  const send = (command: string) => {
    toggled.value = undefined;
    sendMessage(conversation, { text: { text: command } }, reply_seq);
    setDraft(conversation, { text: '', entities: [], reply_seq: undefined });
    saveDraft(conversation);
  };
  useListKeys(field, shown.length ? `bot-command-${selected}` : undefined, {
    ArrowDown: () => (cursor.value = (selected + 1) % shown.length),
    ArrowUp: () => (cursor.value = (selected + shown.length - 1) % shown.length),
    Enter: () => send(shown[selected]!.text),
    Tab: () => setDraft(conversation, { text: `${shown[selected]!.text} `, entities: [] }),
    Escape: () => (toggled.value = false),
  });
  const toggle = () => {
    toggled.value = !open;
    if (matchMedia('(pointer: fine)').matches) field.current!.focus(); // On a phone, this would open the keyboard.
  };
  return (
    <>
      {all.length > 0 && !text && (
        <button type="button" class="icon" aria-label={strings.commands} aria-expanded={open} onClick={toggle}>
          <span class="bot-slash" />
        </button>
      )}
      {shown.length > 0 && (
        // biome-ignore lint/a11y/noNoninteractiveElementToInteractiveRole: the ARIA listbox pattern
        <ul class="suggestions card bot-commands" role="listbox" aria-label={strings.commands}>
          {shown.map((c, i) => (
            // biome-ignore lint/a11y/useFocusableInteractive: the focus stays in the text field
            // biome-ignore lint/a11y/useKeyWithClickEvents: the text field handles the keys
            <li
              key={i}
              id={`bot-command-${i}`}
              // biome-ignore lint/a11y/noNoninteractiveElementToInteractiveRole: the ARIA listbox pattern
              role="option"
              aria-selected={i === selected}
              onMouseDown={(e) => e.preventDefault()}
              onClick={() => send(c.text)}
            >
              {!d.peer && <PersonAvatar id={c.bot_id!} size={28} />}
              <b class="truncate">{c.text}</b>
              <span class="small soft grow truncate" dir="auto">
                {c.description}
              </span>
            </li>
          ))}
        </ul>
      )}
    </>
  );
}

/** useListKeys handles a field's keys before the composer does, while the option with ID `active` is selected. */
function useListKeys(field: Props['field'], active: string | undefined, handlers: Record<string, () => void>) {
  useEffect(() => {
    if (active) document.getElementById(active)?.scrollIntoView({ block: 'nearest' });
  }, [active]);
  useLayoutEffect(() => {
    if (!active) return;
    const input = field.current!;
    const onKey = (e: KeyboardEvent) => {
      if (e.shiftKey || e.altKey || !handlers[e.key]) return;
      e.preventDefault();
      e.stopImmediatePropagation();
      handlers[e.key]!();
    };
    input.setAttribute('aria-activedescendant', active);
    input.addEventListener('keydown', onKey, true);
    return () => {
      input.removeAttribute('aria-activedescendant');
      input.removeEventListener('keydown', onKey, true);
    };
  });
}
