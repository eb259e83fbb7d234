// Connects the phone's features to the client, just before the client starts.

import { Capacitor } from '@capacitor/core';
import { h } from 'preact';
import { nativeApp } from '../../src/api/platform.ts';
import { contactsExtras, encountersExtras, newChatExtras, signInExtras } from '../../src/slots/native.ts';
import { appName } from '../../src/store/branding.ts';
import { ContactSync } from './contacts/settings.tsx';
import { startContactSync } from './contacts/sync.ts';
import { startEncounters } from './encounters/detection.ts';
import { DetectionSwitch } from './encounters/switch.tsx';
import { saveFile, share, takePhoto } from './files.ts';
import { handleBackButton, handleKeyboard, matchSystemBars } from './interface.ts';
import { foreground, requireCompatibleServer, startLifecycle } from './lifecycle.ts';
import { handleLinks, ScanRow, ServerChoice, switchServer } from './links.tsx';
import { geolocator, startLiveLocations } from './location.ts';
import { backUpOutbox } from './outbox-backup.ts';
import { pushDevice, startPush } from './push.ts';
import { appVersion, isServerFixed, type Server } from './server.ts';
import { strings } from './strings.ts';
import { loadTile } from './tiles.ts';

declare const APP_PURCHASES: boolean;

/** startApp fills in `nativeApp`. `wasCleared` means that the phone has deleted the client's databases. */
export function startApp(server: Server, wasCleared: boolean) {
  const os = Capacitor.getPlatform() === 'ios' ? 'iOS' : 'Android';
  const app = nativeApp!;
  app.device = { model: appName, os, app: `Kith app ${appVersion}` };
  app.foreground = foreground;
  app.push = pushDevice;
  app.geolocation = geolocator;
  app.loadTile = loadTile;
  app.purchases = APP_PURCHASES;
  app.saveFile = (url, name) => void saveFile(url, name);
  if (!isServerFixed) app.switchServer = switchServer;
  app.share = share;
  app.takePhoto = takePhoto;
  app.errorText = (reason) => (reason === 'method_not_found' ? strings.serverProblems.serverOutdated : undefined);
  signInExtras.add(() => h(ServerChoice, {}));
  newChatExtras.add(() => h(ScanRow, {}));
  contactsExtras.add(() => h(ContactSync, {}));
  encountersExtras.add(() => h(DetectionSwitch, {}));

  startLifecycle();
  requireCompatibleServer(server);
  backUpOutbox(wasCleared);
  startPush();
  startLiveLocations();
  startContactSync();
  void startEncounters();
  handleLinks();
  handleBackButton();
  handleKeyboard();
  matchSystemBars();
}
