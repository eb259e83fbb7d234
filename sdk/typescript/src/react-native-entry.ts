// The package's entry point in React Native. Its apps are one bundle, and Jest cannot run a dynamic import.

import { platform } from './platform.ts';
import * as uploads from './uploads.ts';

platform.uploads = uploads;

export * from './index.ts';
