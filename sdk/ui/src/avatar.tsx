import { displayName, type Chat } from '@kith/sdk';
import { hue, initials } from '@kith/sdk/avatar';
import { useKith, useSignal, useUser } from '@kith/sdk/react';
import type { FilePlace } from '@kith/sdk/types';
import { Image, StyleSheet, Text, View } from 'react-native';
import { useSettings } from './context.js';
import { useImageUrl } from './files.js';

interface AvatarProps {
  id: string | number;
  name: string;
  size: number;
  photo: FilePlace;
  /** An image on another server, which is shown unless `photo` is a file. */
  link?: string;
  isGroup?: boolean;
}

/** A photo can also be the path of an image in the web client, which is not a file. */
const isFile = (ref = '') => ref.startsWith('kith-');

function Avatar({ id, name, size, photo, link, isGroup }: AvatarProps) {
  const { theme } = useSettings();
  const file = useImageUrl(isFile(photo.ref) ? photo : undefined, 'small');
  const url = !isFile(photo.ref) && link?.startsWith('https://') ? link : file.url;
  const shade = (lightness: number) => `hsl(${hue(id)}, 40%, ${theme.isDark ? 110 - lightness : lightness}%)`;
  const shape = { width: size, height: size, borderRadius: size * (isGroup ? 0.28 : 0.5), backgroundColor: shade(86) };
  return (
    <View aria-hidden style={[styles.avatar, shape]}>
      <Text allowFontScaling={false} style={{ color: shade(24), fontSize: size * 0.38, fontWeight: '600' }}>
        {initials(name)}
      </Text>
      {url && <Image source={{ uri: url }} style={StyleSheet.absoluteFill} />}
    </View>
  );
}

export function UserAvatar({ userId, chatId, size }: { userId: string; chatId: number; size: number }) {
  const user = useUser(userId);
  const photo = { ref: user.avatar, user_id: userId, conversation_id: chatId };
  // Loading a stranger's link would tell their server the user's IP address.
  const link = useSignal(useKith().state.dialogs, (all) => all.get(chatId)?.side === 'ASKED') ? undefined : user.avatar;
  return <Avatar id={userId} name={displayName(user)} size={size} photo={photo} link={link} />;
}

export function ChatAvatar({ chat, title, size }: { chat: Chat; title: string; size: number }) {
  if (chat.peer) return <UserAvatar userId={chat.peer} chatId={chat.id} size={size} />;
  const photo = { ref: chat.dialog.info?.photo, conversation_id: chat.id };
  return (
    <Avatar id={chat.id} name={title} size={size} photo={photo} link={chat.dialog.info?.details?.avatar_url} isGroup />
  );
}

const styles = StyleSheet.create({
  avatar: { alignItems: 'center', justifyContent: 'center', overflow: 'hidden' },
});
