import { textOf, withText, type KithError, type Message } from '@kith/sdk';
import type { Content, Media } from '@kith/sdk/types';
import { useEffect, useMemo, useRef, useState } from 'react';
import { Linking, Platform, StyleSheet, TextInput, View, type TextInputKeyPressEvent } from 'react-native';
import { useSettings } from './context.js';
import { IconButton, Label, Notice, sheetClosed, styles as common, touchSize } from './controls.js';
import { useDraft } from './drafts.js';
import { previewOf, typeName, useAuthorName } from './format.js';
import { mentionsOf, toRichText, type Mention } from './mention-ranges.js';
import { useMentions, type FieldValue } from './mentions.js';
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
  const [draftMentions, setDraftMentions] = useState<readonly Mention[]>([]);
  const [photo, setPhoto] = useState<PickedFile>();
  const [edit, setEdit] = useState<{ of: ComposerTarget; value: FieldValue }>();
  const [error, setError] = useState<Error>();
  const [contentHeight, setContentHeight] = useState(0);
  const [hasFocus, setFocus] = useState(false);
  const isSending = useRef(false);
  const field = useRef<TextInput>(null);
  const isEditing = target?.type === 'edit';
  // The server may be restored while the user types, and the target's seq may then belong to another message.
  const epoch = useMemo(() => (target && client.epoch) || undefined, [client, target]);
  const value = currentValue();
  const { text } = value;
  const hasPhoto = photo !== undefined && !isEditing;
  const canSend = hasPhoto || text.trim() !== '';
  const mentions = useMentions(chatId, value, (next) => {
    setValue(next);
    field.current?.focus();
  });

  useEffect(() => {
    if (target) field.current?.focus();
  }, [target]);

  function currentValue(): FieldValue {
    if (!isEditing) return { text: draft, mentions: draftMentions };
    if (edit?.of === target) return edit.value;
    return { text: target.message.text, mentions: mentionsOf(textOf(target.message.content)) };
  }

  function setValue(next: FieldValue) {
    if (isEditing) return setEdit({ of: target, value: next });
    setDraft(next.text);
    setDraftMentions(next.mentions);
  }

  function change(next: string) {
    setValue(mentions.afterChange(next));
    if (next && !isEditing) client.sendTyping(chatId);
  }

  async function send() {
    if (!canSend || isSending.current) return;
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
    const edited = withText(content, toRichText(text, value.mentions))!;
    if (!seq) {
      await client.send(chatId, edited);
      await client.outbox.discard(id);
    } else if (text.trim() !== textOf(content).text) {
      await client.edit(chatId, seq, edited, { epoch });
    }
  }

  /** If the outbox cannot store the message, its text, mentions and photo return to the composer. */
  async function sendDraft() {
    const richText = toRichText(text, value.mentions);
    const reply = target && { seq: target.message.seq };
    setValue({ text: '', mentions: [] });
    setPhoto(undefined);
    try {
      if (photo) await sendFile(photo, (media) => withText(photoContent(media, photo), richText)!);
      else await client.send(chatId, { text: richText }, reply && { reply, epoch });
    } catch (failure) {
      setValue(value);
      setPhoto(photo);
      throw failure;
    }
  }

  function sendFile({ data, name, mime }: PickedFile, content?: (media: Media) => Content) {
    const reply = target?.type === 'reply' ? { seq: target.message.seq } : undefined;
    return client.sendFile(chatId, data, { name, mime: mime || undefined, content, reply });
  }

  /** A photo waits in the composer for its caption. Any other file is sent at once. */
  async function attach(pick: Picker, isPhoto: boolean) {
    setError(undefined);
    try {
      await sheetClosed();
      const file = await pick();
      if (!file) return;
      if (isPhoto) return setPhoto(file);
      await sendFile(file);
      if (target?.type === 'reply') onClearTarget?.();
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

  const fieldLabel = hasPhoto ? strings.caption : strings.message;
  const font = { color: theme.text, fontSize: theme.fontSize, fontFamily: theme.fontFamily };
  const webHeight = Platform.OS === 'web' && text !== '' && { height: contentHeight }; // A textarea does not grow.
  return (
    <View style={{ backgroundColor: theme.background }}>
      {error && <ErrorNotice error={error} onClose={() => setError(undefined)} />}
      {mentions.suggestions}
      {target && <TargetBar target={target} onCancel={() => onClearTarget?.()} />}
      {hasPhoto && (
        <Bar
          title={typeName({ image: {} }, strings)}
          detail={photo.name}
          closeLabel={strings.removePhoto}
          onClose={() => setPhoto(undefined)}
        />
      )}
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
          aria-label={fieldLabel}
          placeholder={fieldLabel}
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
          disabled={!canSend}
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
  const { strings } = useSettings();
  const author = useAuthorName(message);
  const title = type === 'edit' ? strings.editing : strings.replyingTo(author);
  return (
    <Bar title={title} detail={previewOf(message.content, strings)} closeLabel={strings.cancel} onClose={onCancel} />
  );
}

interface BarProps {
  title: string;
  detail: string;
  closeLabel: string;
  onClose(): void;
}

/** Bar shows what the text in the field belongs to. */
function Bar({ title, detail, closeLabel, onClose }: BarProps) {
  const { theme } = useSettings();
  return (
    <View style={[styles.target, { borderColor: theme.accent }]}>
      <View style={common.fill}>
        <Label small numberOfLines={1} color={theme.accentText} style={common.bold}>
          {title}
        </Label>
        <Label small numberOfLines={1}>
          {detail}
        </Label>
      </View>
      <IconButton icon="close" label={closeLabel} onPress={onClose} />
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
