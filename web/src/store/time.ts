// The server's time. This device's clock may be wrong, and that of `kith dev --clock` runs faster.

import { signal } from '@preact/signals';

/** ClockSample is what the server's clock has said, and when that was on this device. */
export interface ClockSample {
  server: number;
  device: number;
  speed: number;
}

let reading: ClockSample = { server: 0, device: 0, speed: 1 };

/** speed is a signal, so that a timer which was set before the server has said it is set again. */
const speed = signal(1);

export const setTime = (to: ClockSample) => {
  reading = to;
  speed.value = to.speed;
};

/** serverNow is this device's time until the server has said its own. */
export const serverNow = (device = Date.now()) => reading.server + (device - reading.device) * reading.speed;

/** toDeviceDelay is how long it takes until a time has passed on the server, in ms, but at least a second. */
export const toDeviceDelay = (ms: number) => Math.max(1000, ms / speed.value);
