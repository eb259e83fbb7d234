// Encodings, and wrappers for Web Crypto and age.

import { Decrypter, Encrypter } from 'age-encryption';

export type Bytes = Uint8Array<ArrayBuffer>;

export const utf8 = (text: string) => new TextEncoder().encode(text);
export const fromUtf8 = (bytes: Uint8Array) => new TextDecoder().decode(bytes);
export const base64 = (bytes: Uint8Array) => btoa(Array.from(bytes, (b) => String.fromCharCode(b)).join(''));
export const fromBase64 = (text: string) => Uint8Array.from(atob(text), (c) => c.charCodeAt(0));
export const hex = (bytes: Uint8Array) => Array.from(bytes, (b) => b.toString(16).padStart(2, '0')).join('');

export const randomBytes = (length: number) => crypto.getRandomValues(new Uint8Array(length));
export const randomId = () => hex(randomBytes(16));

/** parseJson returns undefined for invalid JSON. */
export function parseJson(text: string | undefined): unknown {
  try {
    return JSON.parse(text ?? '');
  } catch {
    return undefined;
  }
}

export const digest = async (algorithm: 'SHA-256' | 'SHA-512', text: string) =>
  new Uint8Array(await crypto.subtle.digest(algorithm, utf8(text)));

export const matrixId = async (user: string) => `@${hex(await digest('SHA-256', user))}:kith`;

/** commit returns the commitment to a payload. The key and the result are base64. */
export async function commit(payload: string, key: string): Promise<string> {
  const hmac = await crypto.subtle.importKey('raw', fromBase64(key), { name: 'HMAC', hash: 'SHA-256' }, false, [
    'sign',
  ]);
  return base64(new Uint8Array(await crypto.subtle.sign('HMAC', hmac, utf8(payload))));
}

async function fingerprint(user: string, masterKey: string): Promise<string> {
  const hash = await digest('SHA-512', `${await matrixId(user)}|${masterKey}`);
  const group = (i: number) => hash.slice(5 * i, 5 * i + 5).reduce((n, byte) => n * 256 + byte, 0) % 100_000;
  return Array.from({ length: 6 }, (_, i) => String(group(i)).padStart(5, '0')).join('');
}

export async function safetyNumber(...identities: [user: string, masterKey: string][]): Promise<string> {
  return (await Promise.all(identities.map((identity) => fingerprint(...identity)))).sort().join('');
}

/** seal encrypts data to an age recipient. It returns undefined if the recipient is invalid. */
export async function seal(recipient: string, data: Uint8Array | string): Promise<Uint8Array | undefined> {
  try {
    const encrypter = new Encrypter();
    encrypter.addRecipient(recipient);
    return await encrypter.encrypt(data);
  } catch {
    return undefined;
  }
}

/** unseal decrypts an age file. It returns undefined if the identity is wrong or the file is damaged. */
export async function unseal(identity: string, data: Uint8Array): Promise<Uint8Array | undefined> {
  try {
    const decrypter = new Decrypter();
    decrypter.addIdentity(identity);
    return await decrypter.decrypt(data);
  } catch {
    return undefined;
  }
}

/** unsealText is like unseal, for a base64 file that contains text. */
export async function unsealText(identity: string, data = ''): Promise<string | undefined> {
  const plain = await unseal(identity, fromBase64(data));
  return plain && fromUtf8(plain);
}
