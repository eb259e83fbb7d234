// The sheets that list the user's folders: one to manage them, and one to add a chat to them.

import type { ChatFolder } from '@kith/sdk/types';
import { t } from '../../i18n/index.ts';
import type { Dialog } from '../../store/dialog.ts';
import { Icon } from '../../ui/icons.tsx';
import { RowLabel, Switch } from '../../ui/rows.tsx';
import { closeSheet, openSheet, Sheet } from '../../ui/sheet.tsx';
import { limitHints } from '../../slots/limits.ts';
import { useFolderCommand } from './command.tsx';
import { FolderEditor } from './editor.tsx';
import { chatsIn, folderList, isInFolder } from './state.ts';
import { strings } from './strings.ts';
import './folders.css';

export const showFolders = () => openSheet(Folders);
export const showAddToFolder = (d: Dialog) => openSheet(() => <AddToFolder dialog={d} />);
const showEditor = (folder: ChatFolder, done = closeSheet) =>
  openSheet(() => <FolderEditor folder={folder} done={done} />);

function Folders() {
  const { folders = [] } = folderList.value;
  const { run, notice } = useFolderCommand();
  const move = ({ folder_id }: ChatFolder, index: number) =>
    void run('Folders.Move', { folder_id, position: index + 1 });
  return (
    <Sheet title={t.folders}>
      <p class="small soft pad">{strings.about}</p>
      <ul class="rows scroll folder-list">
        {folders.map((f, i) => (
          <li key={f.folder_id}>
            <RowLabel name={f.name!} hint={strings.chatCount(chatsIn(f).length)} />
            <button
              class="icon move-up"
              aria-label={strings.moveUp(f.name!)}
              disabled={i === 0}
              onClick={() => move(f, i - 1)}
            >
              <Icon name="down" />
            </button>
            <button
              class="icon"
              aria-label={strings.moveDown(f.name!)}
              disabled={i === folders.length - 1}
              onClick={() => move(f, i + 1)}
            >
              <Icon name="down" />
            </button>
            <button class="icon" aria-label={strings.edit(f.name!)} onClick={() => showEditor(f, showFolders)}>
              <Icon name="write" />
            </button>
          </li>
        ))}
      </ul>
      {notice}
      <NewFolderButton open={() => showEditor({}, showFolders)} />
    </Sheet>
  );
}

function AddToFolder({ dialog: d }: { dialog: Dialog }) {
  const ids = [d.conversation_id!];
  const { run, notice } = useFolderCommand();
  return (
    <Sheet title={t.addToFolder}>
      <p class="small soft pad">{strings.about}</p>
      <ul class="rows scroll folder-list">
        {folderList.value.folders?.map((f) => (
          <Switch
            key={f.folder_id}
            name={f.name!}
            on={isInFolder(f, d)}
            set={(on) =>
              void run('Folders.ChangeChats', { folder_id: f.folder_id, [on ? 'included_ids' : 'excluded_ids']: ids })
            }
          />
        ))}
      </ul>
      {notice}
      <NewFolderButton open={() => showEditor({ rules: { included_ids: ids } })} />
    </Sheet>
  );
}

function NewFolderButton({ open }: { open: () => void }) {
  const { folders = [], max_folders = Infinity } = folderList.value;
  return (
    <footer class="form-actions">
      {folders.length < max_folders ? (
        <button class="button main" onClick={open}>
          {strings.newFolder}
        </button>
      ) : (
        <div>
          <p class="small soft">{strings.limitReached}</p>
          {limitHints.render('max_folders')}
        </div>
      )}
    </footer>
  );
}
