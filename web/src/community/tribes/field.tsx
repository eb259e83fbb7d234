// The text field for posts and comments, with formatting and @mention autocomplete for tribe members.

import type { Signal } from '@preact/signals';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { applyInput, type RichText } from '../../components/text/entities.ts';
import { useMentions } from '../../messaging/messages/mentions.tsx';
import { useTextTools } from '../../components/text/text-tools.tsx';
import { dialog } from '../../store/state.ts';

export function useField<D extends RichText>(conversation: number, draft: Signal<D>) {
  const ref = useRef<HTMLTextAreaElement>(null);
  const caret = useRef<number>(undefined);
  useLayoutEffect(() => {
    if (caret.current !== undefined) ref.current!.setSelectionRange(caret.current, caret.current);
    caret.current = undefined;
  }, [draft.value.text]);
  const mentions = useMentions(
    dialog(conversation) ?? { conversation_id: conversation },
    draft.value,
    ({ text, marks, caret: at }) => {
      caret.current = at;
      draft.value = { ...draft.value, text, marks };
    },
  );
  const tools = useTextTools(ref, draft.value, (next) => {
    draft.value = { ...draft.value, ...next };
  });
  type On = { currentTarget: HTMLTextAreaElement };
  const onInput = ({ currentTarget: field }: On) => {
    draft.value = { ...draft.value, ...applyInput(draft.value, field.value, field.selectionStart) };
    mentions.moved(field);
  };
  return {
    offered: mentions.list || tools.view,
    keys: (e: KeyboardEvent) => mentions.keys(e) || tools.keys(e),
    props: {
      ref,
      dir: 'auto' as const,
      value: draft.value.text,
      'aria-activedescendant': mentions.active ?? tools.active,
      onInput,
      onSelect: (e: On) => mentions.moved(e.currentTarget),
    },
  };
}
