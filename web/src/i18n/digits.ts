// Normalizes typed or pasted phone numbers and verification codes.

const isDigit = (codePoint: number) => /\p{Nd}/u.test(String.fromCodePoint(codePoint));

/** asciiDigit relies on Unicode encoding each set of decimal digits as a run from 0 to 9. */
function asciiDigit(digit: string): string {
  const codePoint = digit.codePointAt(0)!;
  let first = codePoint;
  while (isDigit(first - 1)) first--;
  return String((codePoint - first) % 10);
}

/**
 * compactNumber converts full-width characters and the digits of any script to ASCII, and removes
 * separators and invisible characters. It matches phonenumber.Compact on the server.
 */
export const compactNumber = (text: string) =>
  text
    .replace(/[\uff00-\uffef]/g, (wide) => wide.normalize('NFKC'))
    .replace(/[\p{White_Space}\p{Dash}\p{Cf}()[\]./·ー・。]/gu, '')
    .replace(/\p{Nd}/gu, asciiDigit);
