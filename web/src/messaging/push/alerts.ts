// Announces new messages in an open tab, with a sound and a notification. It watches the chat list instead of
// events, so it also covers a new chat's first message, encrypted chats and messages that a reconnect fetches.

import { effect, untracked } from '@preact/signals';
import type { Message } from '@kith/sdk/log';
import { authorOf, titleOf } from '../../store/titles.ts';
import { isSecret } from '../../store/encryption.ts';
import { previewText } from '../../components/text/preview.ts';
import { navigate, route, toChat, toThread } from '../../route.ts';
import { hasPosts, type Dialog } from '../../store/dialog.ts';
import { dialogs, me, person } from '../../store/state.ts';
import { serverNow } from '../../store/time.ts';
import { playTone } from '../../ui/tones.ts';
import { previewLevel, shouldAlert, shouldAlertOfThread } from './alert-rules.ts';
import { closeNotifications, permission, push, pushActive } from './device.ts';
import { notificationsEnabled, soundEnabled } from './preferences.ts';
import { strings } from './strings.ts';
import type { PushPayload } from './types.ts';
import { appName, notificationIcon } from '../../store/branding.ts';
import { onEvent } from '../../store/sync.ts';
import { activity, unreadThreads } from '../../store/tribe-activity.ts';
import { nativeApp } from '../../api/platform.ts';

/** Messages are not announced if they predate the page, or are older than this, as after a laptop wakes up. In ms. */
const maxAge = 2 * 60_000;

/**
 * How long a tab waits before it announces a message, in ms. Meanwhile, the message can be decrypted, or read in
 * another tab. The focused tab goes first. An untouched one goes last, because the browser may block its sound.
 */
const delays = { focused: 300, touched: 600, untouched: 1500 };

/** How long a tab holds a message's lock, in ms. This exceeds the delays, so the other tabs skip the message. */
const lockPeriod = 5000;

/** The shortest time between two sounds, in ms. */
const soundInterval = 1000;

/** The last message and the number of mentions that this tab has seen in each chat. */
const seen = new Map<number, { seq: number; mentions: number }>();

/** The notifications that this tab shows, by chat. */
const shown = new Map<number, { seq: number; close(): void }>();

const lastOf = (dialog?: Dialog) => dialog?.state?.last as Message | undefined;

effect(() => {
  const all = dialogs.value;
  untracked(() => {
    for (const dialog of all.values()) noticeNewMessage(dialog);
    for (const [conversation, notification] of shown) {
      if (!isOutdated(notification.seq, all.get(conversation))) continue;
      notification.close();
      shown.delete(conversation);
    }
  });
});

function noticeNewMessage(dialog: Dialog) {
  const conversation = dialog.conversation_id!;
  const last = lastOf(dialog);
  const mentions = dialog.state?.mentions ?? 0;
  const before = seen.get(conversation);
  seen.set(conversation, { seq: Math.max(last?.seq ?? 0, before?.seq ?? 0), mentions });
  if (!last || last.by === me.value || last.body.imported || last.seq <= (before?.seq ?? 0)) return;
  if (dialog.side === 'ASKED' && before?.seq) return; // Only a message request's first message is announced.
  const isOld = serverNow() - last.at > Math.min(maxAge, performance.now());
  if (isOld && !(before && isSecret(conversation))) return; // A secret message has the sender's time, which may be wrong.
  const touched = navigator.userActivation?.hasBeenActive;
  const delay = document.hasFocus() ? delays.focused : touched ? delays.touched : delays.untouched;
  const mentioned = mentions > (before?.mentions ?? 0);
  setTimeout(() => inOneTab(`${conversation} ${last.seq}`, () => announce(conversation, mentioned)), delay);
}

/** isOutdated reports whether a notification's message has been read or deleted. */
function isOutdated(seq: number, dialog?: Dialog) {
  const last = lastOf(dialog);
  return !last || !dialog?.state?.unread || last.seq < seq || Boolean(last.seq === seq && last.body.revoked);
}

function inOneTab(key: string, act: () => void) {
  if (!navigator.locks) return act(); // Web Locks require HTTPS or localhost.
  void navigator.locks.request(`kith-alert ${me.value} ${key}`, { ifAvailable: true }, async (lock) => {
    if (!lock) return;
    act();
    await new Promise((resolve) => setTimeout(resolve, lockPeriod));
  });
}

function announce(conversation: number, mentioned: boolean) {
  const dialog = dialogs.value.get(conversation);
  if (!dialog || !shouldAlert(dialog, mentioned, push.value?.settings ?? {}, serverNow())) return;
  const last = lastOf(dialog)!;
  const isOpen = route.value.at === 'chat' && route.value.conversation === conversation;
  if ((isFocused() && isOpen) || (last.by && person(last.by).blocked)) return;
  if (soundEnabled.value && !last.body.silent) playSound();
  if (showsNotifications()) showNotification(dialog, last);
}

onEvent((event) => {
  const notice = event.type === 'ActivityChanged' ? event.body.notice : undefined;
  if (!notice?.in_chat || !notice.unread || notice.withdrawn || serverNow() - notice.at! > maxAge) return;
  const { conversation_id: chat = 0, seq = 0, comment } = notice;
  setTimeout(() => inOneTab(`${chat} ${seq} ${comment}`, () => announceThread(chat, seq)), delays.untouched);
});

function announceThread(chat: number, seq: number) {
  const dialog = dialogs.value.get(chat);
  const settings = push.value?.settings ?? {};
  if (!dialog || !unreadThreads(chat).some((n) => n.seq === seq) || !shouldAlertOfThread(settings, serverNow())) return;
  const isOpen = route.value.at === 'chat' && route.value.conversation === chat && route.value.thread === seq;
  if (isFocused() && isOpen) return;
  if (soundEnabled.value) playSound();
  if (!showsNotifications()) return;
  const title = previewLevel(dialog, settings) === 'NOTHING' ? appName : titleOf(dialog);
  const data: PushPayload = { type: 'show', tag: `c:${chat}:${seq}`, conversation_id: chat, post: seq };
  const close = display(title, strings.newReply, data, toThread(chat, seq));
  const stop = activity.subscribe(() => {
    if (unreadThreads(chat).some((n) => n.seq === seq)) return;
    close();
    stop();
  });
}

const isFocused = () => nativeApp?.foreground?.value ?? (document.hasFocus() && !document.hidden);
const showsNotifications = () =>
  !isFocused() && notificationsEnabled.value && permission.value === 'granted' && !pushActive.value;

let lastSoundAt = -Infinity;

function playSound() {
  if (performance.now() - lastSoundAt < soundInterval) return;
  lastSoundAt = performance.now();
  const stop = playTone('message');
  setTimeout(stop, soundInterval); // A tone that the browser has blocked must not play later.
}

function notificationText(dialog: Dialog, last: Message): [title: string, body: string] {
  const level = previewLevel(dialog, push.value?.settings ?? {});
  if (level === 'NOTHING') return [appName, strings.newMessage];
  // The system keeps notifications, so they must not outlive a disappearing message.
  const text = level === 'SENDER' || last.body.auto_delete_seconds ? strings.newMessage : previewText(last.body);
  return [titleOf(dialog), dialog.peer || hasPosts(dialog) ? text : `${authorOf(dialog, last)}: ${text}`];
}

function showNotification(dialog: Dialog, last: Message) {
  const conversation = dialog.conversation_id!;
  const [title, body] = notificationText(dialog, last);
  const data: PushPayload = { type: 'show', tag: `c:${conversation}`, conversation_id: conversation, seq: last.seq };
  shown.get(conversation)?.close(); // Replacing a notification would not show it again.
  shown.set(conversation, { seq: last.seq, close: display(title, body, data, toChat(conversation)) });
}

/** display shows a notification that opens `url`, and returns a function that closes it. */
function display(title: string, body: string, data: PushPayload, url: string): () => void {
  const options = { tag: data.tag, body, icon: notificationIcon, silent: true };
  try {
    const notification = new Notification(title, options);
    notification.onclick = () => {
      focus();
      navigate(url);
    };
    return () => notification.close();
  } catch {
    // On phones, only the service worker can show notifications. It also handles the click.
    void navigator.serviceWorker?.ready.then((worker) => worker.showNotification(title, { ...options, data }));
    return () => void closeNotifications((other) => other.tag === data.tag);
  }
}

addEventListener('pagehide', () => {
  for (const notification of shown.values()) notification.close(); // A click could no longer open its chat.
});
