// Texts for the errors that the encryption engine raises itself.

import { language, t } from '../../i18n/index.ts';

const texts: Record<string, { en: string; ru: string; zh: string }> = {
  encrypted_chat_unsupported: {
    en: 'This isn’t available in encrypted chats.',
    ru: 'Это недоступно в зашифрованных чатах.',
    zh: '加密聊天不支持此功能。',
  },
  encryption_refused: {
    en: 'Not sent, because the server isn’t encrypting this chat.',
    ru: 'Не отправлено: сервер не шифрует этот чат.',
    zh: '服务器未加密此聊天，因此未发送。',
  },
  chat_mismatch: {
    en: 'The server returned a different chat than you asked for.',
    ru: 'Сервер вернул не тот чат, который вы запросили.',
    zh: '服务器返回的聊天与你请求的不一致。',
  },
  device_locked: {
    en: 'Link this device to use encrypted chats.',
    ru: 'Привяжите это устройство, чтобы пользоваться зашифрованными чатами.',
    zh: '请先关联此设备，才能使用加密聊天。',
  },
  wrong_recovery_key: {
    en: 'This recovery key is incorrect.',
    ru: 'Неверный ключ восстановления.',
    zh: '恢复密钥不正确。',
  },
  invalid_link: { en: 'This code isn’t valid.', ru: 'Недействительный код.', zh: '此代码无效。' },
  invalid_backup: {
    en: 'This backup can’t be read.',
    ru: 'Не удалось прочитать резервную копию.',
    zh: '无法读取此备份。',
  },
  decryption_failed: { en: 'This can’t be decrypted.', ru: 'Не удалось расшифровать.', zh: '无法解密。' },
  peer_has_no_device: {
    en: 'This person hasn’t set up encrypted chats yet.',
    ru: 'Этот человек ещё не настроил зашифрованные чаты.',
    zh: '对方尚未设置加密聊天。',
  },
  secret_chat_closed: { en: 'This secret chat has ended.', ru: 'Секретный чат завершён.', zh: '此私密聊天已结束。' },
  account_limited: {
    en: 'You can’t write here while your account is limited.',
    ru: 'Вы не можете писать здесь, пока аккаунт ограничен.',
    zh: '账号受限期间，你无法在此发言。',
  },
  payload_too_large: { en: 'This message is too long.', ru: 'Сообщение слишком длинное.', zh: '消息过长。' },
  message_unavailable: {
    en: 'This message isn’t available on this device.',
    ru: 'Это сообщение недоступно на этом устройстве.',
    zh: '此设备上没有这条消息。',
  },
};

export function errorText(reason = ''): string | undefined {
  if (reason === 'encryption_unavailable') return t.encryptionUnavailable;
  return texts[reason]?.[language.value as 'en' | 'ru' | 'zh'] ?? texts[reason]?.en;
}
