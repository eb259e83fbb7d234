// Translates posts and comments the same way as chat messages. A comment is identified by its thread's
// conversation ID and its seq.

import type { Content } from '@kith/sdk/types';
import { captionOf } from '../../store/message-content.ts';
import { Lazy } from '../../ui/lazy.tsx';
import type { MenuItem } from '../../ui/menu.tsx';
import type { Dialog } from '../../store/dialog.ts';
import { dialog, me } from '../../store/state.ts';
import type { PostOrComment } from '../../slots/posts.ts';
import { isRequested, isTranslatable, loadTranslationView } from './state.ts';
import { labels } from './labels.ts';

const wordsOf = (c?: Content) => c?.text?.text ?? captionOf(c);

/**
 * placeOf returns the dialog to translate an item in, or undefined if the item has no text or may not be
 * sent to a translation service. A thread inherits its tribe's content protection.
 */
function placeOf({ under, thread, item }: PostOrComment): Dialog | undefined {
  const d = { ...dialog(under), conversation_id: thread ?? under };
  return wordsOf(item.content) && isTranslatable(d) ? d : undefined;
}

/** translate returns the Translate menu item, or false if the target can't be translated. */
export function translate(what: PostOrComment): MenuItem | false {
  const [d, { seq }] = [placeOf(what), what.item];
  return (
    d !== undefined && {
      icon: 'globe',
      name: isRequested(d, seq) ? labels.originalOnly : labels.translate,
      act: () => void loadTranslationView().then((m) => void m.toggle(`${d.conversation_id}/${seq}`)),
    }
  );
}

/**
 * Translations are cached by the identity of the Content object, but every refetch creates a new object.
 * `steady` keeps a stable object for up to `mostSteady` recent items.
 */
const [steady, mostSteady] = [new Map<string, Content>(), 200];

function steadied(key: string, content: Content): Content {
  if (wordsOf(steady.get(key)) !== wordsOf(content)) steady.set(key, content);
  if (steady.size > mostSteady) steady.delete(steady.keys().next().value!);
  return steady.get(key) ?? content;
}

/**
 * Translation shows the translated text below a post or comment, if the user turned on translation for
 * that item or for its whole page.
 */
export function Translation(what: PostOrComment) {
  const [d, { seq = 0, by, content }] = [placeOf(what), what.item];
  if (!d || !(isRequested(d, seq) || (isRequested(d) && by !== me.value))) return null;
  const conversation = d.conversation_id!;
  return (
    <div class="text">
      <Lazy
        load={loadTranslationView}
        name="MessageTranslation"
        props={{
          conversation,
          seq,
          content: steadied(`${conversation}/${seq}`, content!),
          chosen: isRequested(d, seq),
        }}
        quiet
      />
    </div>
  );
}
