// A picker for selecting acquaintances, or finding users by username or in the member directory.

import { useSignal, type Signal } from '@preact/signals';
import type { ComponentChildren, ComponentType } from 'preact';
import { useEffect } from 'preact/hooks';
import { call } from '../api/socket.ts';
import { rovingTabIndex, focusList } from '../ui/keyboard.ts';
import { PersonAvatar } from '../ui/avatar.tsx';
import { Icon } from '../ui/icons.tsx';
import { openSheet, Sheet } from '../ui/sheet.tsx';
import { me, nameOf, person, requests, type Person } from '../store/state.ts';
import { t } from '../i18n/index.ts';
import { hasAll, debounceMs, wordsOf } from '../i18n/search.ts';
import { hasDirectory, searchDirectory } from '../store/directory.ts';
import { acquaintances, loadAcquaintances } from '../store/acquaintances.ts';
import { VirtualRows, type RowProps } from '../ui/virtual-rows.tsx';
import { hasEncryptedChats } from '../store/encrypted-history.ts';
import { isAssistant, isBot } from '../store/dialog.ts';
import { submitDraft, useDraft } from './form-drafts.ts';

/** maxNameWords is the longest text that is taken for a name, in words. */
const maxNameWords = 3;

/** mayBeMessage reports whether search text could be from an encrypted chat, and so must not reach the server. */
export const mayBeMessage = (text: string) => hasEncryptedChats.value && text.trim().split(/\s+/).length > maxNameWords;

interface PickerProps {
  chosen?: Signal<readonly string[]>; // The selection. Set either this or `open`.
  open?: (id: string) => void; // Called at once for the user that is clicked.
  sought: Signal<string>;
  hint: string;
  done: () => void;
  without?: readonly string[];
  among?: readonly string[];
  max?: number;
  humansOnly?: boolean;
  firstRows?: ComponentChildren; // Listed before the users.
  otherRows?: ComponentChildren[]; // Listed after the users.
  children?: ComponentChildren;
}

interface PickerOptions {
  form: string; // Identifies the draft of the selection.
  title: string;
  action: string; // Label of the confirm button.
  done: (ids: readonly string[]) => unknown; // If it returns a promise that rejects, the draft is kept.
  without?: readonly string[];
  back?: ComponentType; // The sheet that the Back button opens.
  among?: readonly string[]; // The only users to offer. By default, anyone can be found.
  max?: number; // Limits the selection. A further choice replaces the oldest one.
  humansOnly?: boolean; // Omits bots and assistants.
}

type Limits = Pick<PickerOptions, 'among' | 'without' | 'max' | 'humansOnly'>;

const isOffered = (id: string, { among, without, humansOnly }: Limits): boolean =>
  id !== me.value &&
  (among?.includes(id) ?? true) &&
  !without?.includes(id) &&
  !(humansOnly && (isBot(id) || isAssistant(id)));

/** withinLimits returns the part of a selection that counts. A draft can be older than the picker's limits. */
export const withinLimits = (ids: readonly string[], limits: Limits): readonly string[] =>
  ids.filter((id) => isOffered(id, limits)).slice(-(limits.max ?? Infinity));

/** peoplePickerSheet returns a sheet that passes the selected user IDs to `done`. */
export const peoplePickerSheet =
  ({ form, title, action, done, back, ...limits }: PickerOptions) =>
  () => {
    const chosen = useDraft<readonly string[]>(form, 'people', []);
    const query = useSignal('');
    const ids = withinLimits(chosen.value, limits);
    const end = () => {
      if (ids.length) void submitDraft(form, Promise.resolve(done(ids)));
    };
    return (
      <Sheet title={title}>
        <PeoplePicker chosen={chosen} sought={query} hint={t.nameOrUsername} done={end} {...limits} />
        <footer class="form-actions">
          {back && (
            <button class="button" onClick={() => openSheet(back)}>
              {t.back}
            </button>
          )}
          <button class="button main" disabled={!ids.length} onClick={end}>
            {action}
          </button>
        </footer>
      </Sheet>
    );
  };

/** PeoplePicker is a searchable user list. If `children` is set, it replaces the list. */
export function PeoplePicker(props: PickerProps) {
  const noSelection = useSignal<readonly string[]>([]);
  const { chosen = noSelection, open, sought, hint, done, among, firstRows, otherRows, children } = props;
  const selected = withinLimits(chosen.value, props);
  useEffect(() => void loadAcquaintances(), []);
  const found = useFound(among ? '' : sought.value);
  const members = useDirectory(among ? undefined : sought.value.trim());
  const words = wordsOf(sought.value);
  const matches = (p: Person) => hasAll(`${nameOf(p)} ${p.username ?? ''}`, words);
  const requesters = words.length ? requests.value.flatMap((d) => d.peer ?? []) : [];
  const known = (among ?? [...acquaintances.value, ...requesters]).filter((id) => !words.length || matches(person(id)));
  const shown = [...new Set([...known, ...found, ...members])].filter((id) => isOffered(id, props));
  const howToFind = hasDirectory.value ? t.searchDirectory : t.howToFindPeople;
  const toggle = (id: string) => {
    chosen.value = selected.includes(id) ? selected.filter((c) => c !== id) : withinLimits([...selected, id], props);
  };
  const keys = (e: KeyboardEvent) => {
    focusList(e);
    if (e.key !== 'Enter') return; // Enter selects the first match, or confirms if the field is empty.
    e.preventDefault();
    if (children || (!words.length && selected.length)) return done();
    if (!words.length || !shown[0]) return;
    if (open) return open(shown[0]);
    toggle(shown[0]);
    sought.value = '';
  };
  return (
    <>
      <div class="search-box">
        <label class="field">
          <Icon name="search" small />
          <input
            type="search"
            autofocus
            placeholder={hint}
            aria-label={hint}
            value={sought.value}
            onInput={(e) => {
              sought.value = e.currentTarget.value;
            }}
            onKeyDown={keys}
          />
        </label>
      </div>
      {selected.length > 0 && (
        <ul class="chosen">
          {selected.map((id) => (
            <li key={id}>
              <button
                type="button"
                class="chip on"
                aria-label={t.without(nameOf(person(id)))}
                onClick={() => toggle(id)}
              >
                <span class="truncate" dir="auto">
                  {nameOf(person(id))}
                </span>
                <Icon name="x" small />
              </button>
            </li>
          ))}
        </ul>
      )}
      {children || (
        <ul class="rows people scroll" aria-label={t.people} {...rovingTabIndex}>
          {firstRows}
          <VirtualRows items={shown} keyOf={(id) => id}>
            {(id, row) =>
              open ? (
                <li {...row}>
                  <button class="wide" data-item tabIndex={-1} onClick={() => open(id)}>
                    <PersonLabel id={id} />
                  </button>
                </li>
              ) : (
                <PersonRow row={row} id={id} on={selected.includes(id)} toggle={toggle} />
              )
            }
          </VirtualRows>
          {otherRows}
          {!shown.length && !otherRows?.length && (
            <li class="soft">{[words.length > 0 && t.nobodyFound, !among && howToFind].filter(Boolean).join(' ')}</li>
          )}
        </ul>
      )}
    </>
  );
}

function PersonLabel({ id }: { id: string }) {
  const p = person(id);
  return (
    <>
      <PersonAvatar id={id} size={36} presence />
      <span class="grow truncate">
        <b dir="auto">{nameOf(p)}</b>
        {p.username && <span class="small soft"> @{p.username}</span>}
      </span>
    </>
  );
}

function PersonRow({ id, row, on, toggle }: { id: string; row: RowProps; on: boolean; toggle: (id: string) => void }) {
  return (
    <li {...row}>
      <label>
        <PersonLabel id={id} />
        <input type="checkbox" class="sr" data-item tabIndex={-1} checked={on} onChange={() => toggle(id)} />
        <i class="tick many">{on && <Icon name="check" small />}</i>
      </label>
    </li>
  );
}

/** useFound looks up users by exact username or user ID, with debouncing. */
function useFound(query: string): readonly string[] {
  const found = useSignal<readonly string[]>([]);
  useEffect(() => {
    const name = query.trim().replace(/^@/, '');
    found.value = [];
    if (!name || /[\s:]/.test(name)) return;
    let late = false;
    const timer = setTimeout(async () => {
      const [named, existing] = await Promise.allSettled([
        call('Profiles.Find', { username: name }),
        call('People.Get', { user_ids: [name] }),
      ]);
      const ids = [
        named.status === 'fulfilled' && named.value.user_id,
        ...(existing.status === 'fulfilled' ? (existing.value.people ?? []) : []).map((p) => !p.gone && p.user_id),
      ];
      if (!late) found.value = ids.filter((id) => typeof id === 'string');
    }, debounceMs);
    return () => {
      late = true;
      clearTimeout(timer);
    };
  }, [query]);
  return found.value;
}

/** useDirectory searches the member directory, with debouncing. An empty query lists its first users. */
function useDirectory(words?: string): readonly string[] {
  const found = useSignal<{ words?: string; ids: readonly string[] }>({ ids: [] });
  useEffect(() => {
    if (words === undefined || mayBeMessage(words)) return;
    let stale = false;
    const search = async () => {
      const ids = await searchDirectory(words, () => stale);
      if (!stale) found.value = { words, ids };
    };
    const timer = setTimeout(search, words ? debounceMs : 0);
    return () => {
      stale = true;
      clearTimeout(timer);
    };
  }, [words]);
  if (found.value.words === words) return found.value.ids;
  return found.value.ids.filter((id) => hasAll(nameOf(person(id)), wordsOf(words ?? ''))); // Avoids flicker while typing.
}
