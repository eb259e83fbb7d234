// Links the SDK's node_modules to the web client's, so that both use one lock file and one copy of each library.

import { existsSync, symlinkSync } from 'node:fs';

const link = new URL('../sdk/typescript/node_modules', import.meta.url);
if (!existsSync(link)) symlinkSync('../../web/node_modules', link, 'junction');
