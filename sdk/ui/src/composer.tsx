import { textOf, type KithError, type Message } from '@kith/sdk';
import type { Content, Media } from '@kith/sdk/types';
import { useEffect, useMemo, useRef, useState } from 'react';
import { Linking, Platform, StyleSheet, TextInput, View, type TextInputKeyPressEvent } from 'react-native';
import { useSettings } from './context.js';
import { IconButton, Label, Notice, sheetClosed, styles as common, touchSize } from './controls.js';
import { useDraft } from './drafts.js';
import { previewOf, useAuthorName } from './format.js';
import { useMentions } from './mentions.js';
import { PermissionDeniedError, type PickedFile, type Picker } from './platform.js';
import { useMenu } from './use-menu.js';

/** A ComposerTarget is the message that the user is replying to or editing. */
export interface ComposerTarget {
  type: 'reply' | 'edit';
  message: Message;
}

export interface ComposerProps {
  /** The ID of a chat, or of a thread from `openThread`. */
  chatId: number;
  /** The text to start with, unless the user has a draft. */
  initialText?: string;
  target?: ComposerTarget;
  /** Called when the reply or edit is sent or canceled. */
  onClearTarget?(): void;
}

/** The field grows with its text up to this height, in points. */
const maxFieldHeight = 140;

/** Composer writes, replies to and edits messages, and attaches files. */
export function Composer(props: ComposerProps) {
  return <Form key={props.chatId} {...props} />;
}

function Form({ chatId, initialText, target, onClearTarget }: ComposerProps) {
  const { theme, platform } = useSettings();
  const { client, strings, setMenu, sheet } = useMenu();
  const [draft, setDraft] = useDraft(chatId, initialText);
  const [edit, setEdit] = useState<{ of: ComposerTarget; text: string }>();
  const [error, setError] = useState<Error>();
  const [contentHeight, setContentHeight] = useState(0);
  const [hasFocus, setFocus] = useState(false);
  const isSending = useRef(false);
  const field = useRef<TextInput>(null);
  const isEditing = target?.type === 'edit';
  // The server may be restored while the user types, and the target's seq may then belong to another message.
  const epoch = useMemo(() => (target && client.epoch) || undefined, [client, target]);
  const text = isEditing ? (edit?.of === target ? edit.text : target.message.text) : draft;
  const mentions = useMentions(chatId, draft, (next) => {
    setDraft(next);
    field.current?.focus();
  });

  useEffect(() => {
    if (target) field.current?.focus();
  }, [target]);

  function change(next: string) {
    if (isEditing) return setEdit({ of: target, text: next });
    mentions.onChange(next);
    setDraft(next);
    if (next) client.sendTyping(chatId);
  }

  async function send() {
    if (!text.trim() || isSending.current) return;
    isSending.current = true;
    setError(undefined);
    try {
      if (isEditing) await saveEdit(target.message);
      else await sendDraft();
      onClearTarget?.();
    } catch (failure) {
      setError(failure as Error);
    }
    isSending.current = false;
  }

  /** A rejected message is replaced. An unchanged text is not sent again, because an edit removes the formatting. */
  async function saveEdit({ id, seq, content }: Message) {
    if (!seq) {
      await client.send(chatId, text.trim());
      await client.outbox.discard(id);
    } else if (text.trim() !== textOf(content).text) {
      await client.edit(chatId, seq, text.trim(), { epoch });
    }
  }

  /** If the outbox cannot store the message, its text returns to the field. */
  async function sendDraft() {
    const content = { text: mentions.toRichText() };
    mentions.onChange('');
    setDraft('');
    try {
      await client.send(chatId, content, target && { reply: { seq: target.message.seq }, epoch });
    } catch (failure) {
      setDraft(text);
      throw failure;
    }
  }

  async function attach(pick: Picker, isPhoto: boolean) {
    setError(undefined);
    try {
      await sheetClosed();
      const file = await pick();
      if (!file) return;
      const content = isPhoto ? (media: Media) => photoContent(media, file) : undefined;
      const reply = target?.type === 'reply' ? { seq: target.message.seq } : undefined;
      await client.sendFile(chatId, file.data, { name: file.name, mime: file.mime || undefined, content, reply });
      if (reply) onClearTarget?.();
    } catch (failure) {
      setError(failure as Error);
    }
  }

  const pickers = [
    { label: strings.pickPhoto, pick: platform.pickPhoto, isPhoto: true },
    { label: strings.takePhoto, pick: platform.takePhoto, isPhoto: true },
    { label: strings.pickFile, pick: platform.pickFile, isPhoto: false },
  ].flatMap(({ label, pick, isPhoto }) => (pick ? { label, onPress: () => void attach(pick, isPhoto) } : []));

  /** In a browser with a keyboard, Enter sends, and Shift+Enter starts a new line. */
  function onKeyPress(event: TextInputKeyPressEvent) {
    const { key, shiftKey, isComposing } = event.nativeEvent as KeyboardEvent;
    if (Platform.OS !== 'web' || key !== 'Enter' || shiftKey || isComposing) return;
    if (matchMedia('(pointer: coarse)').matches) return;
    event.preventDefault();
    void send();
  }

  const font = { color: theme.text, fontSize: theme.fontSize, fontFamily: theme.fontFamily };
  const webHeight = Platform.OS === 'web' && text !== '' && { height: contentHeight }; // A textarea does not grow.
  return (
    <View style={{ backgroundColor: theme.background }}>
      {error && <ErrorNotice error={error} onClose={() => setError(undefined)} />}
      {!isEditing && mentions.suggestions}
      {target && <TargetBar target={target} onCancel={() => onClearTarget?.()} />}
      <View
        style={[styles.form, { backgroundColor: theme.surface, borderColor: hasFocus ? theme.accent : theme.border }]}
      >
        {pickers.length > 0 && !isEditing && (
          <IconButton
            icon="attach"
            label={strings.attach}
            onPress={() => setMenu({ title: strings.attach, actions: pickers })}
          />
        )}
        <TextInput
          ref={field}
          multiline
          {...(Platform.OS === 'web' && { rows: 1 })}
          aria-label={strings.message}
          placeholder={strings.message}
          placeholderTextColor={theme.secondaryText}
          value={text}
          onChangeText={change}
          onKeyPress={onKeyPress}
          onFocus={() => setFocus(true)}
          onBlur={() => setFocus(false)}
          onContentSizeChange={(event) => setContentHeight(event.nativeEvent.contentSize.height)}
          style={[styles.field, font, webHeight]}
        />
        <IconButton
          primary
          icon={isEditing ? 'check' : 'send'}
          label={isEditing ? strings.save : strings.send}
          disabled={!text.trim()}
          onPress={send}
        />
      </View>
      {sheet}
    </View>
  );
}

const photoContent = (media: Media, { width, height }: PickedFile): Content => ({ image: { media, width, height } });

function ErrorNotice({ error, onClose }: { error: Error; onClose(): void }) {
  const { strings } = useSettings();
  if (!(error instanceof PermissionDeniedError))
    return <Notice text={strings.error(error as KithError)} onClose={onClose} />;
  const action =
    Platform.OS === 'web' ? undefined : { label: strings.openSettings, onPress: () => Linking.openSettings() };
  return <Notice text={strings.permissionDenied} action={action} onClose={onClose} />;
}

function TargetBar({ target: { type, message }, onCancel }: { target: ComposerTarget; onCancel(): void }) {
  const { theme, strings } = useSettings();
  const author = useAuthorName(message);
  return (
    <View style={[styles.target, { borderColor: theme.accent }]}>
      <View style={common.fill}>
        <Label small numberOfLines={1} color={theme.accentText} style={common.bold}>
          {type === 'edit' ? strings.editing : strings.replyingTo(author)}
        </Label>
        <Label small numberOfLines={1}>
          {previewOf(message.content, strings)}
        </Label>
      </View>
      <IconButton icon="close" label={strings.cancel} onPress={onCancel} />
    </View>
  );
}

const styles = StyleSheet.create({
  form: { flexDirection: 'row', alignItems: 'flex-end', margin: 8, padding: 3, borderWidth: 1, borderRadius: 16 },
  field: {
    flex: 1,
    minHeight: touchSize,
    maxHeight: maxFieldHeight,
    paddingHorizontal: 8,
    paddingVertical: 12,
    outlineStyle: 'solid',
    outlineWidth: 0,
  },
  target: {
    flexDirection: 'row',
    alignItems: 'center',
    marginStart: 16,
    marginEnd: 12,
    marginTop: 6,
    paddingStart: 8,
    borderStartWidth: 3,
  },
});
