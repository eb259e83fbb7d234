// Posts and comments are translated as messages are. A comment is named by its thread.

import type { CommentItem, Content, PostItem } from '../api/types.gen.ts';
import { captionOf } from '../files/content.ts';
import { Lazy } from '../ui/lazy.tsx';
import type { MenuItem } from '../ui/menu.tsx';
import type { Dialog } from '../store/dialog.ts';
import { dialog, me } from '../store/state.ts';
import { t } from '../i18n/all.ts';
import { isRequested, isTranslatable, loadTranslationView } from '../translate/state.ts';

interface TranslationTarget {
  under: number;
  thread?: number;
  item: PostItem | CommentItem;
}

const wordsOf = (c?: Content) => c?.text?.text ?? captionOf(c);

/** placeOf returns where something stands, if it has a text that may leave the server. A thread is protected if its tribe is. */
function placeOf({ under, thread, item }: TranslationTarget): Dialog | undefined {
  const d = { ...dialog(under), conversation_id: thread ?? under };
  return wordsOf(item.content) && isTranslatable(d) ? d : undefined;
}

/** translate is the item of a menu. */
export function translate(what: TranslationTarget): MenuItem | false {
  const [d, { seq }] = [placeOf(what), what.item];
  return (
    d !== undefined && {
      icon: 'globe',
      name: isRequested(d, seq) ? t.originalOnly : t.translate,
      act: () => void loadTranslationView().then((m) => void m.toggle(`${d.conversation_id}/${seq}`)),
    }
  );
}

/** A translation goes with the object of its content, and each reading of a post makes a new one. So the first stays for the latest few. */
const [steady, mostSteady] = [new Map<string, Content>(), 200];

function steadied(key: string, content: Content): Content {
  if (wordsOf(steady.get(key)) !== wordsOf(content)) steady.set(key, content);
  if (steady.size > mostSteady) steady.delete(steady.keys().next().value!);
  return steady.get(key) ?? content;
}

/** Translation stands below what the person has asked for, and below the posts of a page that they have translated as a whole. */
export function Translation(what: TranslationTarget) {
  const [d, { seq = 0, by, content }] = [placeOf(what), what.item];
  if (!d || !(isRequested(d, seq) || (isRequested(d) && by !== me.value))) return null;
  const conversation = d.conversation_id!;
  return (
    <div class="text">
      <Lazy
        load={loadTranslationView}
        what="MessageTranslation"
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
