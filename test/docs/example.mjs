// Runs the blocks named "example" of a page beside `kith dev`, and compares their output with the blocks named
// "output". To try one page, build the server and run: node test/docs/example.mjs PAGE

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { blocksIn, defaultAddress, resolvePath, small, withReader } from './fixture.mjs';

/** readExample returns a page's configuration, commands and expected output. Each is empty if the page has none. */
export async function readExample(page) {
  const blocks = blocksIn(await readFile(resolvePath(`../../docs/${page}.md`), 'utf8'));
  const joined = (isWanted) =>
    blocks
      .filter(isWanted)
      .map((block) => block.code)
      .join('');
  return {
    config: joined(({ language, name }) => name === 'example' && language === 'toml'),
    commands: joined(({ language, name }) => name === 'example' && language === 'sh'),
    output: joined(({ name }) => name === 'output'),
  };
}

/** runExample runs the result of readExample, and returns what it printed. */
export async function runExample(reader, { config, commands, output }) {
  assert.ok(commands && output, 'the page needs a block named "example", and one named "output"');
  Object.assign(reader.env, small);
  if (config) {
    await reader.adds('kith.toml', config);
    reader.env.KITH_CONFIG = 'kith.toml';
  }
  const banner = await reader.starts('kith dev --keep', /(Kith is ready[\s\S]*\/docs\n)/);
  const [, address] = banner.match(/HTTP +http:\/\/(\S+)/);
  const [, internal] = banner.match(/Internal +http:\/\/(\S+)/);
  reader.env.KITH_LISTEN__WS = address;
  reader.env.KITH_LISTEN__INTERNAL = internal;
  const script = commands.replaceAll(defaultAddress, address).replaceAll('127.0.0.1:8002', internal);
  const printed = await reader.runs(`set -o pipefail; exec 2>&1\n${script}`);
  assertHasLines(printed.replaceAll(address, defaultAddress), output);
  return printed;
}

/** assertHasLines checks that text has the lines in order. "…" matches any text, and spaces match any spaces. */
function assertHasLines(text, lines) {
  const squeeze = (spaced) => spaced.replaceAll(/[ \t]+/g, ' ').trim();
  let rest = squeeze(text);
  for (const line of lines.split('\n')) {
    const match = rest.match(squeeze(line).split('…').map(RegExp.escape).join('.*?'));
    assert.ok(match, `the output lacks the line "${line}":\n${text}`);
    rest = rest.slice(match.index + match[0].length);
  }
}

if (import.meta.main) {
  await withReader(async (reader) => console.log(await runExample(reader, await readExample(process.argv[2]))));
}
