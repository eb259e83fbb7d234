import { KithError, randomId, type Chat } from '@kith/sdk';
import { useUnreadCount } from '@kith/sdk/react';
import { ChatList, ChatView, useSettings } from '@kith/ui';
import { ExpoChatProvider, useChatNotifications, useReopenChat } from '@kith/ui/expo';
import { useEffect, useState, type ReactNode } from 'react';
import { Alert, BackHandler, Linking, Platform, Pressable, ScrollView, StyleSheet, Text, View } from 'react-native';
import listings from './listings.json';

const kithUrl = process.env.EXPO_PUBLIC_KITH_URL ?? 'http://127.0.0.1:8000';
const backendUrl = process.env.EXPO_PUBLIC_BACKEND_URL ?? 'http://127.0.0.1:3000';

const users = ['Maya', 'Leo', 'Support'];
const tabs = { booking: 'Bookings', support: 'Support' };

async function callBackend(path: string, query: Record<string, string>): Promise<string> {
  const response = await fetch(`${backendUrl}${path}?${new URLSearchParams(query)}`, { method: 'POST' });
  if (response.status === 401) throw new KithError('unauthorized', 'sign in again');
  if (!response.ok) throw new Error(`the backend returned ${response.status}`); // For a token, the SDK retries.
  return response.text();
}

const showError = (error: Error): void => Alert.alert('Something went wrong', error.message);

export default function App() {
  const [user, setUser] = useState<string>();
  const [chatId, setChatId] = useState<number>();
  if (!user)
    return (
      <View style={styles.signIn}>
        {users.map((name) => (
          <Button key={name} label={`Sign in as ${name}`} onPress={() => setUser(name)} />
        ))}
      </View>
    );
  return (
    <ExpoChatProvider
      url={kithUrl}
      userId={user}
      getToken={(device) => callBackend('/token', { user, device })}
      onOpenChat={setChatId}
    >
      <Market user={user} chatId={chatId} setChatId={setChatId} />
    </ExpoChatProvider>
  );
}

function Market({ user, chatId, setChatId }: { user: string; chatId?: number; setChatId(id?: number): void }) {
  const [tab, setTab] = useState<string>();
  const reopen = useReopenChat();
  useEffect(() => {
    if (!chatId || Platform.OS !== 'android') return;
    const subscription = BackHandler.addEventListener('hardwareBackPress', () => {
      setChatId(undefined);
      return true;
    });
    return () => subscription.remove();
  }, [chatId, setChatId]);

  const renderHeader = (chat: Chat, header: ReactNode): ReactNode => (
    <>
      {header}
      <BookingBar user={user} chat={chat} />
    </>
  );
  if (chatId)
    return (
      <ChatView
        chatId={chatId}
        threads={false}
        renderHeader={renderHeader}
        onBack={() => setChatId(undefined)}
        onSignIn={reopen}
      />
    );
  return (
    <>
      <View style={styles.tabs}>
        <Button label="Listings" isActive={!tab} onPress={() => setTab(undefined)} />
        {Object.entries(tabs).map(([type, label]) => (
          <Tab key={type} customType={type} label={label} isActive={tab === type} onPress={() => setTab(type)} />
        ))}
      </View>
      {tab ? (
        <ChatList customType={tab} onSelect={({ id }) => setChatId(id)} />
      ) : (
        <Listings user={user} onBooked={setChatId} />
      )}
      <NotificationsButton />
    </>
  );
}

function Tab({ customType, label, ...button }: ButtonProps & { customType: string }): ReactNode {
  const unread = useUnreadCount({ customType });
  return <Button label={unread ? `${label} (${unread})` : label} {...button} />;
}

function BookingBar({ user, chat }: { user: string; chat: Chat }): ReactNode {
  const { theme } = useSettings();
  const askSupport = () => callBackend('/support', { user, chat: String(chat.id) }).catch(showError);
  return (
    <View style={styles.row}>
      <Text style={[styles.details, { color: theme.secondaryText }]}>{JSON.parse(chat.metadata ?? '{}').price}</Text>
      {chat.customType === 'booking' && <Button label="Get help" onPress={askSupport} />}
    </View>
  );
}

function Listings({ user, onBooked }: { user: string; onBooked(chatId: number): void }) {
  const book = (listing: string) =>
    callBackend('/book', { user, listing, booking: randomId() }).then(Number).then(onBooked, showError);
  const { theme } = useSettings();
  return (
    <ScrollView>
      {listings.map(({ id, emoji, title, price, seller }) => (
        <View key={id} style={styles.row}>
          <Text aria-hidden style={[styles.emoji, { backgroundColor: theme.fill }]}>
            {emoji}
          </Text>
          <View style={styles.details}>
            <Text style={[styles.title, { color: theme.text }]}>{title}</Text>
            <Text style={{ color: theme.secondaryText }}>{`${price} · ${seller}`}</Text>
          </View>
          {seller !== user && <Button label="Book" onPress={() => book(id)} />}
        </View>
      ))}
    </ScrollView>
  );
}

function NotificationsButton() {
  const { status, enable } = useChatNotifications();
  if (status === 'on' || status === 'unavailable') return null;
  const turnOn = () => enable().catch((error) => Alert.alert('Notifications are off', error.message));
  return (
    <View style={styles.row}>
      <Button label="Turn on notifications" onPress={status === 'denied' ? () => Linking.openSettings() : turnOn} />
    </View>
  );
}

type ButtonProps = { label: string; isActive?: boolean; onPress(): void };

function Button({ label, isActive, onPress }: ButtonProps) {
  const { theme } = useSettings();
  const backgroundColor = isActive ? theme.accent : theme.accentFill;
  return (
    <Pressable role="button" onPress={onPress} style={[styles.button, { backgroundColor }]}>
      <Text style={[styles.title, { color: isActive ? theme.onAccent : theme.accentText }]}>{label}</Text>
    </Pressable>
  );
}

const styles = StyleSheet.create({
  signIn: { flex: 1, alignItems: 'center', justifyContent: 'center', gap: 16 },
  row: { flexDirection: 'row', alignItems: 'center', gap: 12, paddingHorizontal: 16, paddingVertical: 10 },
  tabs: { flexDirection: 'row', flexWrap: 'wrap', gap: 6, padding: 10 },
  emoji: { padding: 14, borderRadius: 16, fontSize: 40, overflow: 'hidden' },
  details: { flex: 1, gap: 2 },
  title: { fontSize: 16, fontWeight: '600' },
  button: { minHeight: 44, justifyContent: 'center', paddingHorizontal: 16, borderRadius: 22 },
});
