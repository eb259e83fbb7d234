// The layout of the encryption screens.

import type { KithError } from '@kith/sdk';
import type { ReactNode } from 'react';
import { Platform, Pressable, ScrollView, StyleSheet, View } from 'react-native';
import { useSettings } from '../context.js';
import { Header, Label, styles as common, type Action } from '../controls.js';
import { Screen } from '../conversation.js';

/** PageProps are the props that all encryption screens have. */
export interface PageProps {
  /** Adds a back button. */
  onBack?(): void;
  /** Called when the user has completed the screen. */
  onDone?(): void;
}

interface LayoutProps extends Pick<PageProps, 'onBack'> {
  title: string;
  error?: KithError;
  /** The buttons below the content and the error. */
  actions: ReactNode;
  children: ReactNode;
}

export function Page({ title, onBack, error, actions, children }: LayoutProps) {
  const { theme, strings } = useSettings();
  return (
    <Screen>
      <Header title={title} onBack={onBack} />
      <ScrollView keyboardShouldPersistTaps="handled" contentContainerStyle={styles.content}>
        {children}
        {error && (
          <Label role="alert" color={theme.danger}>
            {strings.error(error)}
          </Label>
        )}
        <View style={styles.actions}>{actions}</View>
      </ScrollView>
    </Screen>
  );
}

export function PrimaryButton({ label, onPress, disabled }: Action & { disabled?: boolean }) {
  const { theme } = useSettings();
  const style = [styles.button, { backgroundColor: theme.accent }, disabled && common.disabled];
  return (
    <Pressable role="button" disabled={disabled} onPress={onPress} style={style}>
      <Label color={theme.onAccent} style={[common.bold, common.centered]}>
        {label}
      </Label>
    </Pressable>
  );
}

/** Code shows a key or a number that the user copies or compares. */
export function Code({ children }: { children: string }) {
  const { theme } = useSettings();
  return (
    <Label selectable style={[codeStyle, common.centered, { backgroundColor: theme.fill }]}>
      {children}
    </Label>
  );
}

const styles = StyleSheet.create({
  content: { width: '100%', maxWidth: 480, alignSelf: 'center', gap: 16, padding: 20 },
  actions: { alignItems: 'center', gap: 4 },
  button: { alignSelf: 'stretch', minHeight: 48, justifyContent: 'center', padding: 12, borderRadius: 12 },
  code: {
    padding: 16,
    borderRadius: 12,
    fontFamily: Platform.select({ ios: 'Menlo', default: 'monospace' }),
    writingDirection: 'ltr',
  },
});

export const codeStyle = styles.code;
