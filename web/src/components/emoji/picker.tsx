// The emoji picker, with recent emoji, categories, search and keyboard navigation.

import { useSignal } from '@preact/signals';
import { useMemo } from 'preact/hooks';
import { language, t, type Language } from '../../i18n/index.ts';
import { Icon } from '../../ui/icons.tsx';
import { find, parse, type Emoji } from './names.ts';
import './picker.css';

const files: Record<Language, () => Promise<{ default: string }>> = {
  en: () => import('./en.txt?raw'),
  ru: () => import('./ru.txt?raw'),
  zh: () => import('./zh.txt?raw'),
};
let known: { language: Language; groups: Emoji[][] } | undefined;

/** prepare loads the emoji names for the current language. Await it before rendering Picker. */
export async function prepare() {
  if (known?.language !== language.value)
    known = { language: language.value, groups: parse((await files[language.value]()).default, language.value) };
}

const place = 'kith-emoji';

/** Keep two rows of recent emoji. */
const mostRecent = 16;

function recent(): string[] {
  try {
    return JSON.parse(localStorage.getItem(place) ?? '[]');
  } catch {
    return [];
  }
}

function remember(emoji: string) {
  const next = [emoji, ...recent().filter((e) => e !== emoji)].slice(0, mostRecent);
  try {
    localStorage.setItem(place, JSON.stringify(next));
  } catch {
    /* Storage is blocked, so recent emoji are not saved. */
  }
}

/** Emoji per row. Must match the stylesheet. */
const columns = 8;

export function Picker({ choose }: { choose: (emoji: string, event: Event) => void }) {
  const query = useSignal('');
  const { groups } = known!;
  const found = query.value.trim() ? find(groups, query.value) : undefined;
  const all = useMemo(() => {
    // Memoized, because the full list is large and does not depend on the query.
    const latest = recent();
    const last = groups
      .flat()
      .filter((e) => latest.includes(e.emoji))
      .sort((a, b) => latest.indexOf(a.emoji) - latest.indexOf(b.emoji));
    return (
      <>
        {last.length > 0 && <Group all={last} name={t.usedLast} />}
        {groups.map((group, i) => (
          <Group key={i} all={group} name={t.emojiGroups[i]} place={i} />
        ))}
      </>
    );
  }, []);
  const take = (emoji: string, event: Event) => {
    remember(emoji);
    choose(emoji, event);
  };
  return (
    // biome-ignore lint/a11y/noStaticElementInteractions: handles events that bubble from its buttons
    <div class="emoji" onKeyDown={walk}>
      <label class="field">
        <Icon name="search" small />
        <input
          autofocus={!matchMedia('(pointer: coarse)').matches}
          placeholder={t.searchEmoji}
          aria-label={t.searchEmoji}
          value={query.value}
          onInput={(e) => {
            query.value = e.currentTarget.value;
          }}
          onKeyDown={(e) => {
            if (e.key === 'Enter' && found?.[0]) {
              e.preventDefault();
              take(found[0].emoji, e);
            }
          }}
        />
      </label>
      {!found && (
        <nav class="tabs" aria-label={t.emoji}>
          {groups.map((group, i) => (
            <button
              key={i}
              type="button"
              title={t.emojiGroups[i]}
              aria-label={t.emojiGroups[i]}
              onClick={(e) => goTo(e, i)}
            >
              {group[0]!.emoji}
            </button>
          ))}
        </nav>
      )}
      {/* biome-ignore lint/a11y/useKeyWithClickEvents: handles events that bubble from its buttons */}
      {/* biome-ignore lint/a11y/noStaticElementInteractions: handles events that bubble from its buttons */}
      <div
        class="scroll"
        onClick={(e) => {
          const emoji = (e.target as HTMLElement).closest('button')?.value;
          if (emoji) take(emoji, e);
        }}
      >
        {found ? <Group all={found} /> : all}
        {found?.length === 0 && <p class="soft small">{t.nothingFound}</p>}
      </div>
    </div>
  );
}

const Group = ({ all, name, place }: { all: Emoji[]; name?: string; place?: number }) => (
  <section aria-label={name} data-group={place}>
    {name && <b>{name}</b>}
    {all.map((e) => (
      <button key={e.emoji} type="button" value={e.emoji} title={e.name} aria-label={e.name}>
        {e.emoji}
      </button>
    ))}
  </section>
);

/**
 * goTo scrolls to a category. It scrolls again on the next frame, because sections get their real height
 * only once visible.
 */
function goTo(event: Event, group: number) {
  const section = (event.currentTarget as HTMLElement).closest('.emoji')!.querySelector(`[data-group="${group}"]`);
  section?.scrollIntoView();
  requestAnimationFrame(() => section?.scrollIntoView());
}

/**
 * walk moves focus through the grid with the arrow keys. Moving up from the first row focuses the search
 * field.
 */
function walk(event: KeyboardEvent) {
  const box = event.currentTarget as HTMLElement;
  const all = [...box.querySelectorAll<HTMLElement>('section button')];
  const now = all.indexOf(document.activeElement as HTMLElement);
  const step = { ArrowDown: now < 0 ? 1 : columns, ArrowUp: -columns, ArrowRight: 1, ArrowLeft: -1 }[event.key];
  if (!step || (now < 0 && event.key !== 'ArrowDown')) return;
  event.preventDefault();
  if (now + step < 0) box.querySelector('input')!.focus();
  else all[Math.min(now + step, all.length - 1)]?.focus();
}
