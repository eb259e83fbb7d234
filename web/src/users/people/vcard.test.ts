import { expect, test } from 'vitest';
import { bookOf, parseVCards, maxCards } from './vcard.ts';

const file = (...cards: string[]) => cards.map((c) => `BEGIN:VCARD\r\nVERSION:3.0\r\n${c}\r\nEND:VCARD\r\n`).join('');

test('names and numbers are read, and nothing else', () => {
  expect(
    parseVCards(
      file(
        'N:Lindqvist;Ann;;;\r\nTEL;TYPE=CELL:+46 70 123 45 67\r\nitem1.TEL:+46 8 1234567\r\nEMAIL:ann@example.org\r\nNOTE:a secret',
      ),
    ),
  ).toEqual([{ first: 'Ann', last: 'Lindqvist', numbers: ['+46 70 123 45 67', '+46 8 1234567'] }]);
  expect(parseVCards(file('FN:The harbour\r\nTEL;VALUE=uri:tel:+46-8-7654321', 'FN:Without a number'))).toEqual([
    { first: 'The harbour', last: '', numbers: ['+46-8-7654321'] },
  ]);
});

test('old phones, folded lines and signs that mean something else are understood', () => {
  expect(
    parseVCards(file('N;CHARSET=UTF-8;ENCODING=QUOTED-PRINTABLE:M=C3=BCller;J=C3=\r\n=BCrgen;;;\r\nTEL:+491511')),
  ).toEqual([{ first: 'Jürgen', last: 'Müller', numbers: ['+491511'] }]);
  expect(parseVCards(file('N:Lee\\; Sons\\, Ltd;A\r\n nn\r\nTEL:+491511'))).toEqual([
    { first: 'Ann', last: 'Lee; Sons, Ltd', numbers: ['+491511'] },
  ]);
});

test('a file that is no address book, or only a part of one, breaks nothing', () => {
  for (const broken of [
    '',
    '\0\xff\x01',
    'BEGIN:VCARD',
    'END:VCARD',
    'TEL:+491511',
    'BEGIN:VCARD\nTEL',
    ':::;;;\n:',
    '='.repeat(100_000),
    '%E0%A4%A;QUOTED-PRINTABLE:=E0',
  ])
    expect(parseVCards(broken)).toEqual([]);
  expect(parseVCards(`BEGIN:VCARD\nN:Cut;Off\nTEL:+4912\n${file('FN:Whole\r\nTEL:+491511')}`)).toEqual([
    { first: 'Whole', last: '', numbers: ['+491511'] },
  ]);
});

test('numbers are sent once each, with all their digits', () => {
  const numbers = (prefix: string, ...written: string[]) =>
    bookOf([{ first: 'Ann', last: '', numbers: written }], prefix).contacts.map((c) => c.phone_number);
  expect(numbers('', '+49 (151) 123-4567', '0049 151 1234567')).toEqual(['+491511234567']);
  expect(numbers('225', '07 12 34 56 78')).toEqual(['0712345678']);
  expect(numbers('', '\u202a＋１ ٢٠٢ ५५५\u20110143')).toEqual(['+12025550143']);
  expect(numbers('', '+49 30 23125 ext. 12')).toEqual([]);
  expect(bookOf([], '＋８１').callingCode).toBe(81);
});

test('what cannot be sent is counted', () => {
  const cards = [{ first: '', last: '', numbers: ['0151 1234567', '112', '*100#', '+0123456789', '+4915112345678'] }];
  expect(bookOf(cards, '')).toEqual({
    contacts: [{ phone_number: '+4915112345678', first_name: '+4915112345678', last_name: '' }],
    callingCode: 0,
    without: 1,
    unreadable: 3,
  });
});

test('long names are cut, and a huge book is read at once', () => {
  expect(parseVCards(file(`N:;${'😀'.repeat(100)}\r\nTEL:+491511`))[0]!.first).toBe('😀'.repeat(64));
  const huge = file(...Array.from({ length: 100_000 }, (_, i) => `FN:Somebody ${i}\r\nTEL:+49151${i + 1_000_000}`));
  expect(bookOf(parseVCards(huge), '').contacts.length).toBe(maxCards);
});
