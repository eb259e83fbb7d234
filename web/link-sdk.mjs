// Links the SDK's node_modules to the web client's, so that the bundle has one copy of each library.

import { lstatSync, rmSync, symlinkSync } from 'node:fs';

const link = new URL('../sdk/typescript/node_modules', import.meta.url);
if (!lstatSync(link, { throwIfNoEntry: false })?.isSymbolicLink()) {
  rmSync(link, { recursive: true, force: true }); // Left by running npm in the SDK's directory.
  symlinkSync('../../web/node_modules', link, 'junction');
}
