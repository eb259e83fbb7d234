import { expect, test } from 'vitest';
import { decryptFile, encryptFile, paddedSize, withSafeType } from './files.ts';

test('paddedSize follows Padmé', () => {
  expect([0, 1, 2, 9, 100, 1000, 1024, 1025, 1_000_000].map(paddedSize)).toEqual([
    0, 1, 2, 10, 104, 1024, 1024, 1088, 1_015_808,
  ]);
});

test('files of similar size are encrypted to one size, and decrypt to their own content', async () => {
  const [a, b] = await Promise.all([1000, 1020].map((n) => encryptFile(new Blob(['x'.repeat(n)]))));
  expect(a!.encrypted.size).toBe(b!.encrypted.size);
  expect(await (await decryptFile(a!.encrypted, a!.secret)).text()).toBe('x'.repeat(1000));
  await expect(decryptFile(a!.encrypted, { ...a!.secret, sha256: b!.secret.sha256 })).rejects.toThrow('hash');
  await expect(decryptFile(a!.encrypted, { ...a!.secret, key: b!.secret.key })).rejects.toThrow();
});

test('only passive formats get a type', async () => {
  const typeOf = async (text: string, type: string) => (await withSafeType(new Blob([text], { type }))).type;
  expect(await typeOf('<svg onload="alert(1)"/>', 'image/svg+xml')).toBe('application/octet-stream');
  expect(await typeOf('GIF89a<script>', 'text/html')).toBe('image/gif');
});
