// The composer's panel for emoji, stickers and GIFs.

import { signal } from '@preact/signals';
import { Picker as EmojiPicker, prepare } from '../../components/emoji/picker.tsx';
import { t } from '../../i18n/index.ts';
import { closeMenu, openMenu, type MenuPosition } from '../../ui/menu.tsx';
import { GifPicker } from '../gifs/picker.tsx';
import { StickerPicker } from '../stickers/picker.tsx';
import './emoji-panel.css';

const tabs = ['emoji', 'stickers', 'gifs'] as const;
type Tab = (typeof tabs)[number];

/** The panel reopens on the tab that was last used, unless the user is typing. */
const currentTab = signal<Tab>('emoji');

interface PanelProps {
  conversation: number;
  insert: (emoji: string) => void;
  /** Set during an edit, and in a chat that accepts only text. */
  emojiOnly: boolean;
}

/** openEmojiPanel opens the panel. `field` gets the focus when it closes. */
export async function openEmojiPanel(at: MenuPosition, field: HTMLTextAreaElement, props: PanelProps) {
  await prepare();
  if (field.value || props.emojiOnly) currentTab.value = 'emoji';
  openMenu(at, props.emojiOnly ? t.emoji : t.emojiPanel, [], <Panel {...props} />, field);
}

function Panel({ conversation, insert, emojiOnly }: PanelProps) {
  const chooseEmoji = (emoji: string, event: Event) => {
    if (event instanceof KeyboardEvent || (event as MouseEvent).detail === 0) closeMenu(); // Clicks can add several.
    insert(emoji);
  };
  const tab = currentTab.value;
  return (
    <div class="emoji-panel">
      {!emojiOnly && (
        <div class="tabs">
          {tabs.map((name) => (
            <button
              key={name}
              type="button"
              aria-pressed={name === tab}
              autofocus={name === tab && name !== 'emoji'}
              onClick={() => {
                currentTab.value = name;
              }}
            >
              {t[name]}
            </button>
          ))}
        </div>
      )}
      {tab === 'emoji' && <EmojiPicker choose={chooseEmoji} />}
      {tab === 'stickers' && <StickerPicker conversation={conversation} />}
      {tab === 'gifs' && <GifPicker conversation={conversation} />}
    </div>
  );
}
