// Connects while the app is on screen. In the background, it sends what is queued and then disconnects.

import { App } from '@capacitor/app';
import { Capacitor } from '@capacitor/core';
import { Network } from '@capacitor/network';
import { createLifecycle } from '@kith/sdk/lifecycle';
import { computed, effect, signal, untracked } from '@preact/signals';
import { core } from '../../src/api/core.ts';
import { activeCall } from '../../src/messaging/calls/state.ts';
import { outbox } from '../../src/store/outbox.ts';
import { saveCache } from '../../src/store/persist.ts';
import { dialogs } from '../../src/store/state.ts';
import { sharedHere } from './location.ts';
import { checkServer, type Server } from './server.ts';
import { showUpdateRequired } from './start-screens.tsx';

/** foreground is true while the app is on screen. */
export const foreground = signal(true);

/**
 * A call or a live location needs the connection in the background too. Through it, the phone learns at once that another
 * device has stopped the sharing or withdrawn consent.
 */
const needsConnection = computed(
  () => foreground.value || (activeCall.value?.phase ?? 'ended') !== 'ended' || sharedHere.value.length > 0,
);

const hasWork = () =>
  outbox.value.some((item) => !item.error) || [...dialogs.value.values()].some((dialog) => dialog.pendingRead);

const lifecycle = createLifecycle(core, { hasWork, saveCache });

/** whileConnected runs a task that calls the server. In the background, it connects until the task has ended. */
export const { whileConnected } = lifecycle;

/** A system prompt leaves the app on screen. iOS sends `appStateChange` for one, and Android sends `pause`. */
function followForeground() {
  const set = (isOnScreen: boolean) => {
    foreground.value = isOnScreen;
  };
  if (Capacitor.getPlatform() === 'ios') {
    void App.addListener('pause', () => set(false));
    void App.addListener('resume', () => set(true));
  } else {
    void App.addListener('appStateChange', ({ isActive }) => set(isActive));
  }
}

export function startLifecycle() {
  followForeground();
  needsConnection.subscribe((needed) => untracked(() => lifecycle.setForeground(needed)));

  let lastType: string | undefined;
  void Network.addListener('networkStatusChange', ({ connected, connectionType }) => {
    if (connected && connectionType !== lastType) core.connection.reconnect(); // Android repeats the event.
    lastType = connected ? connectionType : undefined;
  });
}

/** requireCompatibleServer checks the versions whenever the app is opened. Other failures count as being offline. */
export function requireCompatibleServer(server: Server) {
  const stop = effect(() => {
    if (!foreground.value) return;
    void checkServer(server).then((problem) => {
      if (problem !== 'appOutdated' && problem !== 'serverOutdated') return;
      stop();
      core.connection.paused.subscribe((paused) => paused || core.connection.pause());
      for (const dialog of document.querySelectorAll('dialog')) dialog.close();
      void showUpdateRequired(problem);
    });
  });
}
