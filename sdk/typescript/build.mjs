// Compiles src into JavaScript and type declarations in dist.

import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const cwd = import.meta.dirname;
const dist = join(cwd, 'dist');
rmSync(dist, { recursive: true, force: true });
execFileSync('node_modules/.bin/tsc', ['-p', 'tsconfig.build.json', '--outDir', dist], { cwd, stdio: 'inherit' });

// The compiler leaves the .ts extension in declarations and in the URLs of workers.
for (const name of readdirSync(dist, { recursive: true }).filter((name) => /\.[jt]s$/.test(name))) {
  const path = join(dist, name);
  writeFileSync(path, readFileSync(path, 'utf8').replace(/(['"]\.\.?\/[\w./-]+)\.ts(['"])/g, '$1.js$2'));
}
