// Connects while the app is on screen. In the background, it sends what is queued and then disconnects.

import { App } from '@capacitor/app';
import { Capacitor } from '@capacitor/core';
import { Network } from '@capacitor/network';
import { computed, effect, signal, untracked } from '@preact/signals';
import { kith } from '../../src/api/client.ts';
import { activeCall } from '../../src/messaging/calls/state.ts';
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
  needsConnection.subscribe((needed) => untracked(() => kith.setForeground(needed)));

  let lastType: string | undefined;
  void Network.addListener('networkStatusChange', ({ connected, connectionType }) => {
    if (connected && connectionType !== lastType) kith.reconnect(); // Android repeats the event.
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
      const { paused, pause } = kith.core.connection;
      paused.subscribe((isPaused) => isPaused || pause());
      for (const dialog of document.querySelectorAll('dialog')) dialog.close();
      void showUpdateRequired(problem);
    });
  });
}
