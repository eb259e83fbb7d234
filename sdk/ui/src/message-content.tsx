// What a bubble contains: text, photos, a file, or a label for any other content.

import { textOf, type KithError, type Message } from '@kith/sdk';
import type { LocalMessage } from '@kith/sdk/encryption';
import { useKith, useSignal } from '@kith/sdk/react';
import type { FilePlace, Image as ImageContent } from '@kith/sdk/types';
import { useState, type ReactNode } from 'react';
import { Image, Pressable, StyleSheet, View } from 'react-native';
import { useSettings } from './context.js';
import { Label, styles as common, TextButton } from './controls.js';
import { useImageUrl } from './files.js';
import { formatBytes, typeName } from './format.js';
import { FormattedText, type OpenLink } from './formatted-text.js';
import { Icon } from './icon.js';

/** Very tall and very wide photos are cropped to these ratios of width to height. */
const aspectRatios = { min: 0.7, max: 2.5, unknown: 4 / 3 };

interface ContentProps {
  chatId: number;
  message: Message;
  /** Photos are not loaded from a stranger whose message request is pending. */
  showsPhotos: boolean;
  onOpenLink: OpenLink;
  onOpenFile(place: FilePlace, isPhoto: boolean, name?: string): void;
  onLongPress(): void;
}

export function MessageContent(props: ContentProps) {
  const { message, onOpenLink } = props;
  const text = textOf(message.content);
  const { generated, forwarded } = message.event?.body ?? {};
  if (generated?.more && !forwarded) return <LongAnswer {...props} />;
  return (
    <>
      <Attachment {...props} />
      {text.text ? <FormattedText value={text} onOpenLink={onOpenLink} /> : null}
    </>
  );
}

/** LongAnswer shows the beginning of a generated text that did not fit in its message, and loads the rest on request. */
function LongAnswer({ chatId, message, onOpenLink }: ContentProps): ReactNode {
  const kith = useKith();
  const { theme, strings } = useSettings();
  const [whole, setWhole] = useState<string>();
  const [error, setError] = useState<KithError>();
  async function load(): Promise<void> {
    setError(undefined);
    let text = '';
    for (let more = true; more;) {
      const page = await kith.call('Assistants.Text', {
        conversation_id: chatId,
        seq: message.seq,
        offset: text.length,
      });
      text = text.slice(0, page.offset ?? 0) + (page.text ?? '');
      more = Boolean(page.more && page.text);
    }
    setWhole(text);
  }
  return (
    <>
      <FormattedText value={{ text: whole ?? message.text }} onOpenLink={onOpenLink} />
      {!whole && <TextButton label={strings.showFullAnswer} onPress={() => load().catch(setError)} />}
      {error && (
        <Label small role="alert" color={theme.danger}>
          {strings.error(error)}
        </Label>
      )}
    </>
  );
}

function Attachment({ chatId, message, showsPhotos, onOpenFile, onLongPress }: ContentProps) {
  const { theme, strings, locale } = useSettings();
  const { content, seq } = message;
  const placeOf = (ref?: string) => ({ ref, conversation_id: chatId, seq });
  if (content.text) return null;
  const reason = strings.undecrypted[message.placeholder ?? ''];
  if (reason) return <Label color={theme.secondaryText}>{reason}</Label>;

  // A timed photo or video in a secret chat may be shown only while its timer runs.
  const isCovered = (message.event?.body as LocalMessage | undefined)?.covered;

  const photos = content.album?.items?.map((item) => item.image) ?? [content.image];
  if (seq && showsPhotos && !isCovered && photos.every((photo) => photo && !photo.once))
    return photos.map((photo) => {
      const place = placeOf(photo!.media?.ref);
      const open = () => onOpenFile(place, true);
      return <Photo key={place.ref} photo={photo!} place={place} onPress={open} onLongPress={onLongPress} />;
    });

  const media = (content.file ?? content.video ?? content.voice ?? (seq ? undefined : content.image))?.media;
  if (!media || isCovered)
    return (
      <View>
        <Label style={common.bold}>{typeName(content, strings)}</Label>
        {showsPhotos && <Label small>{strings.cannotShow}</Label>}
      </View>
    );
  return (
    <Pressable
      role="link"
      disabled={!seq}
      onPress={() => onOpenFile(placeOf(media.ref), false, content.file?.name)}
      onLongPress={onLongPress}
      style={styles.file}
    >
      <View style={[styles.fileIcon, { backgroundColor: theme.accent }]}>
        <Icon name="file" color={theme.onAccent} />
      </View>
      <View style={common.shrink}>
        <Label numberOfLines={2} style={common.bold}>
          {content.file?.name || typeName(content, strings)}
        </Label>
        {message.status === 'pending' ? (
          <UploadProgress id={message.id} bytes={media.bytes ?? 1} />
        ) : (
          <Label small>{formatBytes(media.bytes ?? 0, locale)}</Label>
        )}
      </View>
    </Pressable>
  );
}

function UploadProgress({ id, bytes }: { id: string; bytes: number }) {
  const { strings } = useSettings();
  const percent = useSignal(useKith().uploadProgress, (sent) => Math.floor((100 * (sent.get(id) ?? 0)) / bytes));
  return <Label small>{strings.uploading(percent)}</Label>;
}

interface PhotoProps {
  photo: ImageContent;
  place: FilePlace;
  onPress(): void;
  onLongPress(): void;
}

function Photo({ photo: { width, height }, place, onPress, onLongPress }: PhotoProps) {
  const { theme, strings } = useSettings();
  const { url, hasFailed, onError, retry } = useImageUrl(place, 'medium');
  const ratio = width && height ? width / height : aspectRatios.unknown;
  const aspectRatio = Math.min(Math.max(ratio, aspectRatios.min), aspectRatios.max);
  return (
    <Pressable
      role="link"
      aria-label={hasFailed ? `${strings.fileUnavailable} ${strings.retry}` : strings.contentTypes.image}
      onPress={hasFailed ? retry : onPress}
      onLongPress={onLongPress}
      style={[styles.photo, { aspectRatio, backgroundColor: theme.border }]}
    >
      {url && <Image source={{ uri: url }} onError={onError} style={StyleSheet.absoluteFill} />}
      {hasFailed && (
        <>
          <Label small>{strings.fileUnavailable}</Label>
          <Label color={theme.accentText}>{strings.retry}</Label>
        </>
      )}
    </Pressable>
  );
}

const styles = StyleSheet.create({
  photo: {
    width: 250,
    maxWidth: '100%',
    alignItems: 'center',
    justifyContent: 'center',
    marginVertical: 3,
    borderRadius: 10,
    overflow: 'hidden',
  },
  file: { flexDirection: 'row', alignItems: 'center', gap: 10, paddingVertical: 4 },
  fileIcon: { width: 40, height: 40, borderRadius: 20, alignItems: 'center', justifyContent: 'center' },
});
