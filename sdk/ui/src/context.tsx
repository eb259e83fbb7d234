import type { KithClient } from '@kith/sdk';
import type { CommonEncryption } from '@kith/sdk/encryption';
import { KithProvider } from '@kith/sdk/react';
import { createContext, useContext, useMemo, type ReactNode } from 'react';
import { useColorScheme } from 'react-native';
import { EncryptionContext } from './encryption/state.js';
import { defaultPlatform, type Platform } from './platform.js';
import { defaultStrings, type Strings } from './strings.js';
import { darkTheme, lightTheme, type Theme } from './theme.js';

/** ChatOptions customize all components. Define the objects outside of rendering, or every message renders again. */
export interface ChatOptions {
  /** The default follows the system. */
  colorScheme?: 'light' | 'dark';
  /** Replaces parts of the light or dark theme. */
  theme?: Partial<Theme>;
  /** Replaces some of the English texts. */
  strings?: Partial<Strings>;
  /** A BCP 47 tag for dates and numbers. The default is the device's. */
  locale?: string;
  /** Replaces the pickers, or how links open. */
  platform?: Partial<Platform>;
}

interface Settings {
  theme: Theme;
  strings: Strings;
  locale?: string;
  platform: Platform;
}

const SettingsContext = createContext<Settings>({
  theme: lightTheme,
  strings: defaultStrings,
  platform: defaultPlatform,
});

/** useSettings returns the theme, the texts and the platform, for example for a custom message. */
export const useSettings = () => useContext(SettingsContext);

/** SettingsProvider applies options without a client, for a screen that appears before one is open. */
export function SettingsProvider({ children, ...options }: ChatOptions & { children?: ReactNode }) {
  const { theme, strings, locale, platform } = options;
  const systemScheme = useColorScheme();
  const baseTheme = (options.colorScheme ?? systemScheme) === 'dark' ? darkTheme : lightTheme;
  const settings = useMemo(
    () => ({
      theme: { ...baseTheme, ...theme },
      strings: { ...defaultStrings, ...strings },
      locale,
      platform: { ...defaultPlatform, ...platform },
    }),
    [baseTheme, theme, strings, locale, platform],
  );
  return <SettingsContext.Provider value={settings}>{children}</SettingsContext.Provider>;
}

interface ChatProviderProps extends ChatOptions {
  client: KithClient;
  /** The encryption plugin that the client was opened with. Without it, encrypted chats cannot be used. */
  encryption?: CommonEncryption;
  children?: ReactNode;
}

/** ChatProvider makes an open client and the options available to the components and to the SDK's hooks. */
export const ChatProvider = ({ client, encryption, ...props }: ChatProviderProps) => (
  <KithProvider client={client}>
    <EncryptionContext.Provider value={encryption}>
      <SettingsProvider {...props} />
    </EncryptionContext.Provider>
  </KithProvider>
);
