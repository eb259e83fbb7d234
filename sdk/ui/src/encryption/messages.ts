// The files and reports of encrypted messages, which the server cannot read.

import { toBase64 } from '@kith/sdk/base64';
import type { CommonEncryption } from '@kith/sdk/encryption';
import { isLost } from '@kith/sdk/log';
import type { SendReportRequest } from '@kith/sdk/types';
import { Platform } from 'react-native';
import { objectUrl } from '../platform.js';

export async function readEncrypted(encryption: CommonEncryption, ref: string) {
  const { size, read } = await encryption.openFile(ref);
  return read(0, size);
}

/** decryptImage passes an image's URL to `onResult`, or nothing after a failure. It returns a function that releases it. */
export function decryptImage(encryption: CommonEncryption, ref: string, onResult: (url?: string) => void): () => void {
  const isWeb = Platform.OS === 'web';
  let isCurrent = true;
  let url: string | undefined;
  readEncrypted(encryption, ref).then(
    (bytes) => {
      if (!isCurrent) return;
      // Phones detect the format from the content.
      url = isWeb ? objectUrl(bytes) : `data:image/jpeg;base64,${toBase64(bytes)}`;
      onResult(url);
    },
    () => isCurrent && onResult(),
  );
  return () => {
    isCurrent = false;
    if (isWeb && url) URL.revokeObjectURL(url);
  };
}

/** reportOf discloses a message. If this device cannot read it, the report is about its sender. */
export async function reportOf(
  encryption: CommonEncryption,
  chatId: number,
  seq: number,
  sender: string,
): Promise<SendReportRequest> {
  const evidence = await encryption.evidence(chatId, seq);
  if (!evidence) return { user_id: sender };
  const { payload, key } = evidence;
  if (chatId < 0 || isLost(seq) || isLost(evidence.seq)) return { user_id: sender, decrypted: [{ payload }] };
  return { conversation_id: chatId, seq, decrypted: [{ seq: evidence.seq, key, payload }] };
}
