// Builds the npm package, and writes it to the file named by the first argument. It builds in a temporary
// directory, so that tests can pack concurrently.

import { execFileSync } from 'node:child_process';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';

const source = (name) => join(import.meta.dirname, name);
const cwd = mkdtempSync(join(tmpdir(), 'kith-sdk-'));
try {
  execFileSync(process.execPath, [source('build.mjs'), join(cwd, 'dist')], { stdio: 'inherit' });
  for (const name of ['package.json', 'README.md', 'API.md', 'ENCRYPTION.md', '../../LICENSE'])
    cpSync(source(name), join(cwd, basename(name)));
  const tarball = execFileSync('npm', ['pack', '--silent'], { cwd, encoding: 'utf8' }).trim();
  cpSync(join(cwd, tarball), process.argv[2]);
} finally {
  rmSync(cwd, { recursive: true });
}
