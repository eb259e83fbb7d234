// The package's entry point in React Native. Its apps are one bundle, and Jest cannot run a dynamic import.

import { platform } from './platform.ts';
import * as streams from './streams.ts';
import * as uploads from './uploads.ts';

platform.uploads = uploads;
platform.streams = streams;

export * from './index.ts';
