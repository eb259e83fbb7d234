import { effect, untracked } from '@preact/signals-core';
import type { Core } from './core.ts';

/**
 * The longest time between two reports, in ms. The foreground state expires on the server after 1 minute. This
 * applies only if the server's `ping_interval` is longer.
 */
const maxReportInterval = 55_000;

/**
 * reportForeground tells the server when the result of `isForeground` changes. In the foreground, it repeats the
 * report with each pong, when the radio is already on.
 */
export function reportForeground({ connection, timers }: Core, isForeground: () => boolean | undefined) {
  let reported = untracked(isForeground);
  let cancelTimer: (() => void) | undefined;

  function report(foreground?: boolean) {
    reported = foreground;
    connection.call('Push.SetForeground', { foreground }).catch(() => {}); // At worst, a notification is redundant.
    if (foreground) cancelTimer = timers.after(maxReportInterval, () => report(true));
  }

  effect(() => {
    const foreground = isForeground();
    void connection.pongs.value;
    cancelTimer?.();
    if (connection.connected.value && (foreground || foreground !== reported)) untracked(() => report(foreground));
  });
}
