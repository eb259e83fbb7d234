// The example with which each page opens.

import { glob } from 'node:fs/promises';
import { basename } from 'node:path';
import { readExample, runExample } from './example.mjs';
import { resolvePath, test } from './fixture.mjs';

for await (const file of glob(resolvePath('../../docs/*.md'))) {
  const example = await readExample(basename(file, '.md'));
  if (example.commands) test(`the example of ${basename(file)} prints its output`, (r) => runExample(r, example));
}
