// What the components need from the operating system. `@kith/ui/expo` provides all of it.

import type { ComponentType } from 'react';
import {
  KeyboardAvoidingView,
  Linking,
  Platform as NativePlatform,
  type KeyboardAvoidingViewProps,
} from 'react-native';

/** A PickedFile is a file that the user chose to send. */
export interface PickedFile {
  data: Blob | Uint8Array;
  name: string;
  mime: string;
  /** An image's size in pixels, if it is known. */
  width?: number;
  height?: number;
}

/** A picker resolves with undefined if the user cancels. It rejects with a PermissionDeniedError if access is denied. */
export type Picker = () => Promise<PickedFile | undefined>;

/** PermissionDeniedError makes the composer offer to open the system's settings. */
export class PermissionDeniedError extends Error {
  override name = 'PermissionDeniedError';
}

/** The composer offers only the pickers that exist. */
export interface Platform {
  pickPhoto?: Picker;
  takePhoto?: Picker;
  pickFile?: Picker;
  /** Opens a link, or a file's temporary URL. */
  openUrl(url: string): Promise<unknown>;
  /** Lets the user save a decrypted file, which has no URL. Another user has chosen its name. */
  saveFile(bytes: Uint8Array<ArrayBuffer>, name: string): Promise<unknown>;
  /** Keeps the composer above the keyboard. */
  KeyboardView: ComponentType<Pick<KeyboardAvoidingViewProps, 'behavior' | 'style' | 'children'>>;
}

const pickInBrowser = (accept: string) => () =>
  new Promise<PickedFile | undefined>((resolve) => {
    const input = Object.assign(document.createElement('input'), { type: 'file', accept, hidden: true });
    const finish = () => {
      const file = input.files?.[0];
      input.remove();
      resolve(file && { data: file, name: file.name, mime: file.type });
    };
    input.addEventListener('change', finish);
    input.addEventListener('cancel', finish);
    document.body.append(input); // On iOS, an input outside the document can be garbage collected.
    input.click();
  });

/** How long the browser has to begin a download, in ms. */
const downloadTimeout = 60_000;

async function saveInBrowser(bytes: Uint8Array<ArrayBuffer>, name: string) {
  if (NativePlatform.OS !== 'web') throw new Error('this app cannot save files');
  const href = objectUrl(bytes);
  Object.assign(document.createElement('a'), { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), downloadTimeout);
}

/** objectUrl sets a type that a browser never runs, because the URL has the app's origin. */
export const objectUrl = (bytes: Uint8Array<ArrayBuffer>) =>
  URL.createObjectURL(new Blob([bytes], { type: 'application/octet-stream' }));

const browserPickers = {
  pickPhoto: pickInBrowser('image/jpeg,image/png,image/webp,image/gif'),
  pickFile: pickInBrowser(''),
};

export const defaultPlatform: Platform = {
  ...(NativePlatform.OS === 'web' && browserPickers),
  openUrl: (url) => Linking.openURL(url),
  saveFile: saveInBrowser,
  KeyboardView: KeyboardAvoidingView,
};
