import { expect, test, vi } from 'vitest';
import { call } from '../../api/socket.ts';
import { maxHashes, uploadAudience } from './audience.ts';

vi.mock('../../api/socket.ts', () => ({ call: vi.fn(async () => ({})) }));

/** upload returns the hashes that reach the server. */
async function upload(content: BlobPart): Promise<string[]> {
  vi.mocked(call).mockClear();
  await uploadAudience(1, new File([content], 'audience.csv'));
  return vi.mocked(call).mock.calls.flatMap(([, request]) => (request as { hashes: string[] }).hashes);
}

const sha256 = async (text: string): Promise<string> =>
  new Uint8Array(await crypto.subtle.digest('SHA-256', new TextEncoder().encode(text))).reduce(
    (hex, byte) => hex + byte.toString(16).padStart(2, '0'),
    '',
  );

const ann = await sha256('+447700900123');
const bob = await sha256('+31612345678');

test.each([
  ['trunk prefixes', '+44 (0)7700 900123\n+44 07700 900123\n+31 06-12345678'],
  ['hashes', `${ann.toUpperCase()}\r\n+447700900123\r\n\r\n${bob}\r\n`],
  ['a header and quotation marks', '"Name","Phone"\n"Lee, Ann","+44 7700 900123"\n"Bob ""B""","+31612345678"'],
  [
    'titles and semicolons',
    'sep=;\nCustomers on 2024-03-14 09:30\n;;\nID;Phone\n10000001;+447700900123\r2;+31612345678',
  ],
  ['tabs, and a row without a number', 'Ann\t+447700900123\nCy\t\nBob\t+31612345678\t"two\nlines"'],
  ['the text markers of spreadsheets', `'+447700900123\n="+31612345678"`],
  ['other digits and spaces', '\ufeff＋４４\u00a0７７００ ９００１２３\n\u202a+31 6 12345678\u202c'],
])('an audience is read with %s', async (_, text) => {
  expect(await upload(text)).toEqual([ann, bob]);
});

test('an audience is read in UTF-16', async () => {
  expect(await upload(Uint16Array.from('\ufeffPhone\r\n+447700900123', (char) => char.charCodeAt(0)))).toEqual([ann]);
});

test.each([
  ['+447700900123\n\n+44 7700 9001234', /^Line 3: “\+44 7700 9001234”/],
  ['07700 900123\n+447700900123', /^Line 1: “07700 900123”/],
  ['+44 77\n+447700900123', /^Line 1:/],
  ['Phone\n4.47701E+11\n+447700900123', /^Line 2:/],
  [`${ann.slice(1)}\n${bob}`, /^Line 1:/],
  ['"Ann\nLee",+447700900123\nBob,unknown', /^Line 3: “unknown”/],
  ['+447700900123 x12', /^Line 1:/],
  ['Home,Work\n+447700900123,+31612345678', /^Line 2 has more than one/],
  ['+447700900123\n\n"+31612345678\n+31612345679', /^Line 3 has a quotation mark/],
  ['"Ann,+447700900123\nBob",+31612345678', /^Line 1 has a quotation mark/],
  [`email_sha256,phone\n${bob},07700 900123`, /^Line 2 has more than one/],
  ['junk\n'.repeat(1000), /^Line 21:/],
  ['Phone\n', /^No phone numbers found/],
])('a file that could be misread is refused with its line, and nothing is uploaded: %#', async (text, error) => {
  await expect(upload(text)).rejects.toThrow(error);
  expect(call).not.toHaveBeenCalled();
});

test('an audience has at most maxHashes numbers', async () => {
  const numbers = Array.from({ length: maxHashes + 1 }, (_, i) => `+316${10_000_000 + i}`);
  await expect(upload(numbers.join('\n'))).rejects.toThrow(/up to 20,000/);
});
