// Reads a signing key from an encrypted data directory, so that tests can sign tokens with any claims.
// See storage/keyring for the formats.

import { createDecipheriv, createPrivateKey, hkdfSync } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';

const [idBytes, nonceBytes, tagBytes, keyBytes] = [4, 12, 16, 32];
const decode = (text) => Buffer.from(text, 'base64');

function decrypt(secret, purpose, data) {
  const key = Buffer.from(hkdfSync('sha256', secret, '', `kith ${purpose}`, keyBytes));
  const cipher = createDecipheriv('aes-256-gcm', key, data.subarray(0, nonceBytes));
  cipher.setAuthTag(data.subarray(-tagBytes));
  return Buffer.concat([cipher.update(data.subarray(nonceBytes, -tagBytes)), cipher.final()]);
}

/** readSigningKey returns the key of the tenant demo. An encrypted directory must use the default key file. */
export async function readSigningKey(dir) {
  const read = (path) => readFile(join(dir, path), 'utf8');
  const pem = await read('keys/demo.key');
  if (pem.includes('PRIVATE KEY')) return createPrivateKey(pem);
  const { sharing, keys } = JSON.parse((await read('keyring')).split('\n')[0]);
  // With a threshold of 1, the share is the root key.
  const root = decrypt((await read('keys/_encryption.key')).trim(), 'key file', decode(sharing.shares[0].wrapped));
  const sealed = decode(pem.replace(/-----.*-----/g, ''));
  const { secret } = JSON.parse(decrypt(root, 'data keys', decode(keys))).find(
    ({ id }) => id === sealed.readUint32BE(),
  );
  return createPrivateKey(decrypt(decode(secret), 'sealed data', sealed.subarray(idBytes)));
}
