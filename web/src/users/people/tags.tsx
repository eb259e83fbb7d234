// Stars and tags for organizing friends. They are visible only to the current user.

import { Icon } from '../../ui/icons.tsx';
import { RowLabel, Switch } from '../../ui/rows.tsx';
import { closeSheet, openSheet, Sheet } from '../../ui/sheet.tsx';
import { t } from '../../i18n/index.ts';
import { allTags, friendOf, tag } from './friends.ts';
import { strings } from './strings.ts';
import { clearDraft, useDraft } from '../../components/form-drafts.ts';

const [maxTags, maxTagChars] = [10, 32]; // These match the server's limits.

export function Tags({ id }: { id: string }) {
  const { starred, tags = [] } = friendOf(id) ?? {};
  return (
    <li>
      <button class="wide" aria-haspopup="dialog" onClick={() => openSheet(tagging(id))}>
        <Icon name="star" />
        <RowLabel name={strings.starAndTags} hint={[...(starred ? ['★'] : []), ...tags].join(' · ')} />
      </button>
    </li>
  );
}

const tagging = (id: string) => () => {
  const form = `tags ${id}`;
  const starred = useDraft(form, 'starred', Boolean(friendOf(id)?.starred), true);
  const chosen = useDraft(form, 'chosen', friendOf(id)?.tags ?? [], true);
  const typed = useDraft(form, 'typed', '');
  const turn = (one: string) => {
    chosen.value = chosen.value.includes(one) ? chosen.value.filter((c) => c !== one) : [...chosen.value, one];
  };
  const all = [
    ...new Set([
      ...chosen.value,
      ...typed.value
        .split(/[,，、]/)
        .map((one) => one.trim())
        .filter(Boolean),
    ]),
  ];
  const fit = all.length <= maxTags && all.every((one) => [...one].length <= maxTagChars);
  const keep = (e: Event) => {
    e.preventDefault();
    closeSheet();
    clearDraft(form);
    tag(id, starred.value, all);
  };
  return (
    <Sheet title={strings.starAndTags}>
      <ul class="rows">
        <Switch
          name={strings.starred}
          hint={strings.starredDescription}
          on={starred.value}
          set={(on) => {
            starred.value = on;
          }}
        />
      </ul>
      <form class="form" onSubmit={keep}>
        <p class="small soft">{strings.tagsSay}</p>
        <TagChips on={(one) => chosen.value.includes(one)} turn={turn} />
        <label class="field">
          <input
            placeholder={strings.newTags}
            aria-label={strings.newTags}
            dir="auto"
            autocomplete="off"
            value={typed.value}
            onInput={(e) => {
              typed.value = e.currentTarget.value;
            }}
          />
        </label>
        <p class="small error-text" role="alert">
          {!fit && strings.tagsFit(maxTags, maxTagChars)}
        </p>
        <footer class="form-actions">
          <button class="button main" disabled={!fit}>
            {t.save}
          </button>
        </footer>
      </form>
    </Sheet>
  );
};

/** TagChips renders a toggle for each tag that the user has assigned to a friend. */
export const TagChips = ({ on, turn }: { on: (tag: string) => boolean; turn: (tag: string) => void }) =>
  allTags.value.length ? (
    <div class="chosen tags" role="group" aria-label={strings.tags}>
      {allTags.value.map((one) => (
        <button
          type="button"
          key={one}
          class={on(one) ? 'chip on' : 'chip'}
          aria-pressed={on(one)}
          onClick={() => turn(one)}
        >
          <span class="truncate" dir="auto">
            {one}
          </span>
        </button>
      ))}
    </div>
  ) : null;
