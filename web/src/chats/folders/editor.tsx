// The sheet that creates or edits a folder.

import { useSignal } from '@preact/signals';
import type { ChatFolder, FolderRules } from '@kith/sdk/types';
import { titleOf } from '../../store/titles.ts';
import { isSecret } from '../../store/encryption.ts';
import { t } from '../../i18n/index.ts';
import { ChatChecklist } from '../../components/chat-checklist.tsx';
import { enqueue } from '../../store/outbox.ts';
import { archived, chats } from '../../store/state.ts';
import { RowLabel, Switch } from '../../ui/rows.tsx';
import { confirm, Sheet } from '../../ui/sheet.tsx';
import { useFolderCommand } from './command.tsx';
import { clearDraft, useDraft } from '../../components/form-drafts.ts';
import { strings } from './strings.ts';

/** The server's limit on the length of a name. */
const maxNameChars = 32;
const chatTypes = ['CONTACTS', 'NON_CONTACTS', 'GROUPS', 'CHANNELS', 'ASSISTANTS'] as const;
const exclusions = ['exclude_muted', 'exclude_read', 'exclude_archived'] as const;
type ChatList = 'included_ids' | 'excluded_ids';

/** FolderEditor creates the folder if it has no ID. It calls `done` after saving. */
export function FolderEditor({ folder, done }: { folder: ChatFolder; done: () => void }) {
  const { folder_id } = folder;
  const form = `folder ${folder_id ?? folder.name ?? ''}`;
  const name = useDraft(form, 'name', folder.name ?? '', true);
  const rules = useDraft(form, 'rules', folder.rules ?? {}, true);
  const picking = useSignal<ChatList | undefined>(undefined);
  const { run, notice } = useFolderCommand();
  const { chat_types = [], included_ids = [] } = rules.value;
  const all = [...chats.value, ...archived.value].filter((d) => !isSecret(d.conversation_id)); // The server stores folders.
  const change = (fields: FolderRules) => {
    rules.value = { ...rules.value, ...fields };
  };

  if (picking.value) {
    const list = picking.value;
    const other = list === 'included_ids' ? 'excluded_ids' : 'included_ids';
    const picked = (ids: readonly number[]) => {
      change({ [list]: ids, [other]: rules.value[other]?.filter((id) => !ids.includes(id)) });
      picking.value = undefined;
    };
    return (
      <Sheet title={strings[list]}>
        <ChatChecklist among={all} initial={rules.value[list] ?? []} action={strings.done} done={picked} />
      </Sheet>
    );
  }

  const save = async (e: Event) => {
    e.preventDefault();
    const fields = { name: name.value, rules: rules.value };
    if (!(await (folder_id ? run('Folders.Update', { folder_id, ...fields }) : run('Folders.Create', fields)))) return;
    clearDraft(form);
    done();
  };
  const remove = () =>
    confirm(strings.deleteTitle, strings.deleteHint, t.delete, () => void enqueue('Folders.Delete', { folder_id }));
  const chatsRow = (list: ChatList) => (
    <li>
      <RowLabel
        name={strings[list]}
        hint={all
          .filter((d) => rules.value[list]?.includes(d.conversation_id!))
          .map(titleOf)
          .join(', ')}
      />
      <button
        type="button"
        class="button"
        aria-label={`${strings.choose}: ${strings[list]}`}
        onClick={() => {
          picking.value = list;
        }}
      >
        {strings.choose}
      </button>
    </li>
  );
  return (
    <Sheet title={folder_id ? strings.editFolder : strings.newFolder}>
      <form id="folder" class="form scroll folder-editor" onSubmit={(e) => void save(e)}>
        <label class="field">
          <input
            autofocus
            dir="auto"
            maxLength={maxNameChars}
            placeholder={strings.name}
            aria-label={strings.name}
            value={name.value}
            onInput={(e) => {
              name.value = e.currentTarget.value;
            }}
          />
        </label>
        <h3 class="small soft">{strings.include}</h3>
        <ul class="rows">
          {chatsRow('included_ids')}
          {chatTypes.map((type) => (
            <Switch
              key={type}
              name={strings[type]}
              on={chat_types.includes(type)}
              set={(on) =>
                change({ chat_types: on ? [...chat_types, type] : chat_types.filter((other) => other !== type) })
              }
            />
          ))}
        </ul>
        <h3 class="small soft">{strings.exclude}</h3>
        <ul class="rows">
          {chatsRow('excluded_ids')}
          {exclusions.map((key) => (
            <Switch key={key} name={strings[key]} on={Boolean(rules.value[key])} set={(on) => change({ [key]: on })} />
          ))}
        </ul>
      </form>
      {notice}
      <footer class="form-actions">
        {folder_id && (
          <button class="button" onClick={remove}>
            {t.delete}
          </button>
        )}
        <button
          class="button main"
          form="folder"
          disabled={!name.value.trim() || !(chat_types.length || included_ids.length)}
        >
          {folder_id ? t.save : t.create}
        </button>
      </footer>
    </Sheet>
  );
}
