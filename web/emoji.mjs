// Writes src/messages/emoji: what the emoji picker knows of emoji, a file for each language.
//
//     npm pack emojibase-data@17.0.0 && tar xf emojibase-data-17.0.0.tgz && node emoji.mjs package

import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';

/** Newer emoji are boxes on many devices. */
const newest = 15;

/** Groups and subgroups of emojibase-data: parts of other emoji, faces and hands, and flags of countries. */
const components = 2;
const lastHands = 22;
const countries = 98;

/** So many words besides its name find a face or a hand. Things are found by their names. */
const words = 4;

const from = process.argv[2];
for (const language of ['en', 'ru', 'zh']) {
  const all = JSON.parse(readFileSync(`${from}/${language}/data.json`, 'utf8'))
    .filter((e) => e.group !== undefined && e.group !== components && e.version <= newest)
    .sort((a, b) => a.order - b.order);
  const uses = new Map();
  for (const e of all) for (const tag of e.tags ?? []) uses.set(tag, (uses.get(tag) ?? 0) + 1);
  const text = all.map((e, i) => (i && e.group !== all[i - 1].group ? '\n' : '') + line(e, uses)).join('\n'); // An empty line between groups.
  writeFileSync(`src/messages/emoji/${language}.txt`, `${text}\n`);
}
copyFileSync(`${from}/LICENSE`, 'src/messages/emoji/LICENSE');

/** line is an emoji, its name, and the most common words that find it, too. Browsers know the names of countries. */
function line({ emoji, label, tags = [], subgroup }, uses) {
  if (subgroup === countries) return emoji;
  const plain = emoji.replace(/(\p{Emoji_Presentation})\ufe0f/gu, '$1'); // As keyboards write it: 👍 is one reaction, not two.
  const more = tags
    .filter((tag) => subgroup <= lastHands && !label.toLowerCase().includes(`${tag}`.toLowerCase()))
    .sort((a, b) => uses.get(b) - uses.get(a))
    .slice(0, words);
  return `${plain} ${label}${more.length ? `|${more.join(' ')}` : ''}`;
}
