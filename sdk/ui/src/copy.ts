import { Platform, Share } from 'react-native';
import { sheetClosed, type MenuAction } from './controls.js';
import type { Run } from './moderation.js';
import type { Strings } from './strings.js';

/** copyAction copies a text. React Native has no clipboard of its own, but the system's share sheet can copy. */
export function copyAction(text: string, strings: Strings, run: Run): MenuAction | false {
  if (!text) return false;
  if (Platform.OS !== 'web')
    return { label: strings.share, onPress: () => run(sheetClosed().then(() => Share.share({ message: text }))) };
  return (
    Boolean(navigator.clipboard) && { label: strings.copy, onPress: () => run(navigator.clipboard.writeText(text)) }
  );
}
