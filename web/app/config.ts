// Reads the operator's settings for a build of the app. See docs/mobile-app.md.

import { readFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import process from 'node:process';

export interface AppConfig {
  /** The name below the icon. */
  name: string;
  /** The bundle ID and package name, such as "org.example.chat". */
  id: string;
  /** Three numbers, such as "1.2.0". */
  version: string;
  /** The absolute path of a square PNG image. */
  icon: string;
  /** The server's URL, with an optional `?tenant=`. If it is empty, the user chooses a server. */
  server: string;
  /** The color behind the icon's transparent parts, such as "#ffffff". */
  iconBackground: string;
  /** The absolute path of the image for Android's notifications. It defaults to `icon`. */
  notificationIcon: string;
  /** The absolute path of Firebase's google-services.json. If it is empty, the Android app has no push. */
  googleServices: string;
  /** The ID of the team that signs the iOS app. It can be empty. */
  appleTeam: string;
  /** "browser" sells Premium and ads on the payment provider's page, which the stores restrict. "off" hides them. */
  purchases: 'off' | 'browser';
}

const defaults = {
  server: '',
  iconBackground: '#ffffff',
  notificationIcon: '',
  googleServices: '',
  appleTeam: '',
  purchases: 'off',
};

const rules: Record<keyof AppConfig, [pattern: RegExp, expected: string]> = {
  name: [/^\S.{0,29}$/u, 'from 1 to 30 characters'],
  id: [/^[a-zA-Z][a-zA-Z0-9]*(\.[a-zA-Z][a-zA-Z0-9]*)+$/, 'letters, digits and dots, such as org.example.chat'],
  version: [/^\d{1,3}\.\d{1,3}\.\d{1,3}$/, 'three numbers below 1000, such as 1.2.0'],
  icon: [/\.png$/i, 'the path of a PNG file'],
  server: [/^(https:\/\/[\w.-]+(:\d+)?\/?(\?tenant=[\w-]+)?)?$/, 'empty, or a URL such as https://chat.example.org'],
  iconBackground: [/^#[0-9a-f]{6}$/i, 'a color such as #ffffff'],
  notificationIcon: [/^$|\.png$/i, 'empty, or the path of a PNG file'],
  googleServices: [/^$|\.json$/i, 'empty, or the path of google-services.json'],
  appleTeam: [/^([A-Z0-9]{10})?$/, 'empty, or 10 capital letters and digits, such as DEF123GHIJ'],
  purchases: [/^(off|browser)$/, '"off" or "browser"'],
};

/** readConfig reads the file in $KITH_APP_CONFIG, or app.config.json. It throws if a setting is invalid. */
export function readConfig(path = process.env.KITH_APP_CONFIG ?? resolve(import.meta.dirname, 'app.config.json')) {
  const config: AppConfig = { ...defaults, ...JSON.parse(readFileSync(path, 'utf8')) };
  const unknown = Object.keys(config).find((key) => !(key in rules));
  if (unknown) throw new Error(`${path}: "${unknown}" is not a setting`);
  for (const [key, [pattern, expected]] of Object.entries(rules)) {
    const value = config[key as keyof AppConfig];
    if (typeof value !== 'string' || !pattern.test(value)) throw new Error(`${path}: "${key}" must be ${expected}`);
  }
  const absolute = (file: string) => file && resolve(dirname(path), file);
  return {
    ...config,
    icon: absolute(config.icon),
    notificationIcon: absolute(config.notificationIcon || config.icon),
    googleServices: absolute(config.googleServices),
  };
}
