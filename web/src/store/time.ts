// Estimates the server's time. The device's clock may be wrong, and `kith dev --clock` speeds up the
// server's clock.

import { signal } from '@preact/signals';

/**
 * ClockSample pairs a server time with the device time at which it was received, both in Unix ms. `speed`
 * is the rate of the server's clock.
 */
export interface ClockSample {
  server: number;
  device: number;
  speed: number;
}

let reading: ClockSample = { server: 0, device: 0, speed: 1 };

/** A signal, so that timers are rescheduled once the server's clock speed is known. */
const speed = signal(1);

export const setTime = (to: ClockSample) => {
  reading = to;
  speed.value = to.speed;
};

/**
 * serverNow returns the estimated server time in Unix ms. Before the first sample, it returns the device's
 * time.
 */
export const serverNow = (device = Date.now()) => reading.server + (device - reading.device) * reading.speed;

/** toDeviceDelay converts a duration in server ms to real ms, with a minimum of 1 second. */
export const toDeviceDelay = (ms: number) => Math.max(1000, ms / speed.value);
