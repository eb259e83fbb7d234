// What differs between a browser and the Kith app. The app in web/app fills in `nativeApp` before it loads the client.
// In the build for browsers, `nativeApp` is the constant undefined, so the bundler removes its uses.

import type { SecretStorage } from '@kith/sdk';
import type { OwnLiveResponseItem, PushAddress, PushAddressProvider } from '@kith/sdk/types';
import type { ReadonlySignal } from '@preact/signals';
import type { PushPayload } from './push-payload.ts';

export type { SecretStorage };

/** The app's build sets this to true. */
declare const IS_NATIVE_APP: boolean;

export interface NativeApp {
  /** The server's origin, such as "https://chat.example.com". */
  server?: string;
  /** Replaces the browser's description in the user's device list. */
  device?: { model: string; os: string; app: string };
  /** Holds the tokens and whether push is enabled, in place of localStorage and the refresh cookie. */
  secrets?: SecretStorage;
  /** Whether the user is looking at the app. */
  foreground?: ReadonlySignal<boolean>;
  push?: PushDevice;
  geolocation?: Geolocator;
  /** Downloads the map tile "z/x/y", which "@2x" can follow. */
  loadTile?(name: string, signal: AbortSignal): Promise<Blob>;
  /** Whether the app may sell Premium and ads. The stores restrict that. */
  purchases?: boolean;
  /** Saves the file at a URL. If `name` is empty, the response names the file. */
  saveFile?(url: string, name: string): void;
  /** Moves a signed-out app to the server at a URL. It is undefined if the server was fixed at build time. */
  switchServer?(url: string): void;
  /** Like navigator.share. */
  share?(data: { text?: string; url: string }): Promise<void>;
  /** Resolves with undefined if the user took no photo. */
  takePhoto?(): Promise<File | undefined>;
  /** Adds and replaces strings after a language has loaded. */
  loadStrings?(language: 'en' | 'ru' | 'zh'): void;
  /** Replaces the text of a server's error. */
  errorText?(reason: string): string | undefined;
}

/** A PushDevice receives and displays push notifications. */
export interface PushDevice {
  provider: PushAddressProvider;
  permission: ReadonlySignal<NotificationPermission>;
  /** Shows the system's prompt, and updates `permission`. */
  requestPermission(): Promise<void>;
  /** Returns the device's address, and creates one if necessary. Only Web Push needs the server's key. */
  subscribe(vapidKey: string): Promise<PushAddress>;
  unsubscribe(): Promise<void>;
  /** Removes the displayed notifications that match. A device that cannot read them removes all. */
  close(matches: (push: PushPayload) => boolean): Promise<void>;
  setBadge(count: number): void;
}

export interface Geolocator extends Pick<Geolocation, 'getCurrentPosition'> {
  permission(): Promise<Pick<PermissionStatus, 'state' | 'addEventListener'>>;
  /** Reports whether native code is sending the regular updates of a live location. */
  isPosting(share: OwnLiveResponseItem): boolean;
}

/** nativeApp is the constant `undefined` in the build for browsers, so the bundler removes the code that needs it. */
export const nativeApp: NativeApp | undefined = IS_NATIVE_APP ? {} : undefined;

/** serverOrigin returns the origin of the server, which in a browser is the page's own. */
export const serverOrigin = () => nativeApp?.server ?? globalThis.location?.origin ?? '';

/** serverUrl returns the absolute URL of a path on the server. */
export const serverUrl = (path: string) => serverOrigin() + path;

/** publicLink returns the URL that other people can open for a route, such as "#/c/17". It keeps the page's tenant. */
export function publicLink(route: string) {
  const tenant = new URLSearchParams(globalThis.location?.search).get('tenant');
  return serverUrl(`/${tenant ? `?${new URLSearchParams({ tenant })}` : ''}${route}`);
}

/** shareSheet returns the function that opens the system's share sheet, if there is one. */
export const shareSheet = (): NativeApp['share'] => nativeApp?.share ?? navigator.share?.bind(navigator);

/** canPurchase reports whether to offer Premium and ads for sale. */
export const canPurchase = (): boolean => !nativeApp || Boolean(nativeApp.purchases);

/** geolocation returns the source of locations, or undefined on plain HTTP. */
export const geolocation = () => nativeApp?.geolocation ?? (isSecureContext ? navigator.geolocation : undefined);
