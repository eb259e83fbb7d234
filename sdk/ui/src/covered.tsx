import { useEffect, useRef, type ReactNode } from 'react';
import { BackHandler, Platform, StyleSheet, View, type ViewStyle } from 'react-native';
import { styles as common } from './controls.js';

interface CoveredProps {
  /** The screen that covers the children, if any. */
  by: ReactNode;
  /** Called for Android's back button while the children are covered. */
  onBack(): void;
  children: ReactNode;
}

/** Covered shows a screen over another, which stays mounted so that it keeps its scroll position. */
export function Covered({ by, onBack, children }: CoveredProps) {
  const isCovered = Boolean(by);
  const latestOnBack = useRef(onBack);
  latestOnBack.current = onBack;
  useEffect(() => {
    if (!isCovered || Platform.OS !== 'android') return;
    const subscription = BackHandler.addEventListener('hardwareBackPress', () => {
      latestOnBack.current();
      return true;
    });
    return () => subscription.remove();
  }, [isCovered]);
  return (
    <View style={common.fill}>
      <View style={[common.fill, isCovered && styles.covered]} aria-hidden={isCovered}>
        {children}
      </View>
      {isCovered && <View style={StyleSheet.absoluteFill}>{by}</View>}
    </View>
  );
}

const styles = StyleSheet.create({
  // In a browser, this also takes the covered screen out of the tab order.
  covered: { opacity: 0, visibility: 'hidden' } as ViewStyle,
});
