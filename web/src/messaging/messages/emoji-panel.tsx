// The composer's panel for emoji, stickers and GIFs.

import { signal } from '@preact/signals';
import { Picker as EmojiPicker, prepare } from '../../components/emoji/picker.tsx';
import { t } from '../../i18n/index.ts';
import { pickerTabs, type PickerTab } from '../../slots/chat.ts';
import { closeMenu, openMenu, type MenuPosition } from '../../ui/menu.tsx';
import { StickerPicker } from '../stickers/picker.tsx';
import './emoji-panel.css';

/** The panel reopens on the tab that was last used, unless the user is typing. */
const currentTab = signal('emoji');

interface PanelProps {
  conversation: number;
  insert: (emoji: string) => void;
  /** Set during an edit, and in a chat that accepts no images. */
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
  const tabs: PickerTab[] = [
    { name: 'emoji', title: t.emoji, view: <EmojiPicker choose={chooseEmoji} /> },
    { name: 'stickers', title: t.stickers, view: <StickerPicker conversation={conversation} /> },
    ...pickerTabs.all(conversation),
  ];
  const tab = currentTab.value;
  return (
    <div class="emoji-panel">
      {!emojiOnly && (
        <div class="tabs">
          {tabs.map(({ name, title }) => (
            <button
              key={name}
              type="button"
              aria-pressed={name === tab}
              autofocus={name === tab && name !== 'emoji'}
              onClick={() => {
                currentTab.value = name;
              }}
            >
              {title}
            </button>
          ))}
        </div>
      )}
      {tabs.find(({ name }) => name === tab)?.view}
    </div>
  );
}
