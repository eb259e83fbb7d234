// Generates the emoji picker's data in src/components/emoji, one file per language.
//
//   npm pack emojibase-data@17.0.0 && tar xf emojibase-data-17.0.0.tgz && node emoji.mjs package

import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';

/** The latest Emoji version to include. Many devices cannot render newer emoji. */
const newest = 15;

/**
 * IDs in emojibase-data: the components group, the last subgroup of faces and hands, and the country flags
 * subgroup.
 */
const components = 2;
const lastHands = 22;
const countries = 98;

/** The maximum number of search keywords for a face or hand. Other emoji are searchable by name only. */
const words = 4;

const from = process.argv[2];
for (const language of ['en', 'ru', 'zh']) {
  const all = JSON.parse(readFileSync(`${from}/${language}/data.json`, 'utf8'))
    .filter((e) => e.group !== undefined && e.group !== components && e.version <= newest)
    .sort((a, b) => a.order - b.order);
  const uses = new Map();
  for (const e of all) for (const tag of e.tags ?? []) uses.set(tag, (uses.get(tag) ?? 0) + 1);
  const text = all.map((e, i) => (i && e.group !== all[i - 1].group ? '\n' : '') + line(e, uses)).join('\n'); // A blank line separates groups.
  writeFileSync(`src/components/emoji/${language}.txt`, `${text}\n`);
}
copyFileSync(`${from}/LICENSE`, 'src/components/emoji/LICENSE');

/**
 * line formats an emoji as "emoji name|keywords". Flags omit the name, because browsers provide country
 * names.
 */
function line({ emoji, label, tags = [], subgroup }, uses) {
  if (subgroup === countries) return emoji;
  // Drop redundant variation selectors, as keyboards do, so that both forms of 👍 count as the same
  // reaction.
  const plain = emoji.replace(/(\p{Emoji_Presentation})\ufe0f/gu, '$1');
  const more = tags
    .filter((tag) => subgroup <= lastHands && !label.toLowerCase().includes(`${tag}`.toLowerCase()))
    .sort((a, b) => uses.get(b) - uses.get(a))
    .slice(0, words);
  return `${plain} ${label}${more.length ? `|${more.join(' ')}` : ''}`;
}
