import { createContext, useContext, useMemo, type ReactNode } from 'react';
import { SafeAreaProvider, SafeAreaView, type Edge } from 'react-native-safe-area-context';
import { ChatProvider, SettingsProvider, useSettings, type ChatOptions } from '../context.js';
import { Placeholder } from '../controls.js';
import { useClient, type ConnectionOptions } from './client.js';
import { devicePlatform, KeyboardRoot } from './device';
import { useNotifications } from './notifications';
import type { ChatNotifications, OpenChat } from './types.js';

export interface ExpoChatProviderProps extends ConnectionOptions, ChatOptions {
  /** Called when the user taps a chat's notification, including the one that started the app. */
  onOpenChat?: OpenChat;
  /** The edges to keep clear of notches and system bars. The default is all. Pass `[]` if your navigator does that. */
  safeAreaEdges?: readonly Edge[];
  /** Set it if your app already has the `KeyboardProvider` of react-native-keyboard-controller. */
  hasKeyboardProvider?: boolean;
  children?: ReactNode;
}

const ReopenContext = createContext<(() => void) | undefined>(undefined);
const NotificationsContext = createContext<ChatNotifications | undefined>(undefined);

function required<T>(value: T | undefined): T {
  if (!value) throw new Error('this hook must be inside an ExpoChatProvider');
  return value;
}

/**
 * useReopenChat returns a function that replaces the client. Call it when the status is `signed_out` and the user has
 * signed in to your app again. The screens stay mounted, and the new client sends the unsent messages.
 */
export const useReopenChat = (): (() => void) => required(useContext(ReopenContext));

/** useChatNotifications returns the state of push notifications, and functions that turn them on and off. */
export const useChatNotifications = (): ChatNotifications => required(useContext(NotificationsContext));

/**
 * ExpoChatProvider opens a client, and connects it to the app's state, the network, storage, pickers, the keyboard and
 * notifications. It renders its children once the client is open, which needs no network. Mount only one at a time.
 */
export function ExpoChatProvider(props: ExpoChatProviderProps) {
  const { colorScheme, theme, strings, locale } = props;
  const platform = useMemo(() => ({ ...devicePlatform, ...props.platform }), [props.platform]);
  const options = { colorScheme, theme, strings, locale, platform };
  const content = (
    <SettingsProvider {...options}>
      <SafeArea edges={props.safeAreaEdges}>
        <Session key={`${props.url} ${props.userId}`} {...props} options={options} />
      </SafeArea>
    </SettingsProvider>
  );
  return props.hasKeyboardProvider ? content : <KeyboardRoot>{content}</KeyboardRoot>;
}

function SafeArea({ edges, children }: { edges?: readonly Edge[]; children: ReactNode }) {
  const { theme } = useSettings();
  return (
    <SafeAreaProvider>
      <SafeAreaView edges={edges} style={{ flex: 1, backgroundColor: theme.background }}>
        {children}
      </SafeAreaView>
    </SafeAreaProvider>
  );
}

function Session({ options, onOpenChat, children, ...connection }: ExpoChatProviderProps & { options: ChatOptions }) {
  const { strings } = useSettings();
  const { client, error, reopen } = useClient(connection);
  if (error) return <Placeholder text={strings.error(error)} action={{ label: strings.retry, onPress: reopen }} />;
  if (!client) return <Placeholder text={strings.loading} />;
  return (
    <ChatProvider client={client} encryption={connection.encryption} {...options}>
      <ReopenContext.Provider value={reopen}>
        <NotificationsProvider onOpenChat={onOpenChat}>{children}</NotificationsProvider>
      </ReopenContext.Provider>
    </ChatProvider>
  );
}

function NotificationsProvider({ onOpenChat, children }: Pick<ExpoChatProviderProps, 'onOpenChat' | 'children'>) {
  return <NotificationsContext.Provider value={useNotifications(onOpenChat)}>{children}</NotificationsContext.Provider>;
}
