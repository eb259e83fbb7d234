// Shows the user's uploaded files and storage quota.

import { useSignal } from '@preact/signals';
import { call, connected } from '../../api/socket.ts';
import type { FileItem } from '@kith/sdk/types';
import { Icon, type IconName } from '../../ui/icons.tsx';
import { confirm } from '../../ui/sheet.tsx';
import { enqueue, lastError } from '../../store/outbox.ts';
import { formatShortTime, formatBytes, t } from '../../i18n/index.ts';
import { evict } from './cache.ts';
import { FileRow } from './document.tsx';
import { download, toFileError } from './fetch.ts';
import { strings } from './strings.ts';
import { usePagedQuery } from '../../store/queries.ts';

const icons: Record<string, IconName> = { IMAGE: 'photo', AUDIO: 'mic', VIDEO: 'play' };

export function FileUsage() {
  const space = useSignal<{ used_bytes?: number; quota_bytes?: number } | undefined>(undefined);
  const { items, end } = usePagedQuery(
    async (cursor) => {
      const page = (space.value = await call('Files.List', { cursor }));
      return { items: page.files ?? [], cursor: page.cursor };
    },
    (page) => page.items,
    undefined,
    (file) => file.ref,
    { showsRefusal: true },
  );
  const remove = async ({ ref }: FileItem) => {
    await enqueue('Files.Delete', { ref });
    items.value = items.value?.filter((f) => f.ref !== ref);
    evict((place) => place.ref === ref);
    space.value = await call('Files.List', { limit: 1 });
  };
  const { used_bytes: used = 0, quota_bytes: quota = 0 } = space.value ?? {};
  return (
    <>
      <h2>{strings.yourFiles}</h2>
      {!space.value ? (
        !connected.value && <p class="soft">{strings.needsConnection}</p>
      ) : (
        <ul class="card rows file-usage">
          <li>
            <span class="grow">
              <b>{strings.used(formatBytes(used), formatBytes(quota))}</b>
              <span class="meter" style={{ '--part': Math.min(1, used / (quota || 1)) }} />
              <span class="small soft">{strings.usedDescription}</span>
            </span>
          </li>
          {items.value?.map((f) => {
            const name = f.name || t.file;
            const description = [
              formatBytes(f.bytes ?? 0),
              formatShortTime(f.at ?? 0),
              strings.states[f.state ?? 'UPLOADING'],
            ]
              .filter(Boolean)
              .join(' · ');
            return (
              <li key={f.ref}>
                <FileRow
                  icon={icons[f.kind ?? ''] ?? 'file'}
                  name={name}
                  description={description}
                  actionLabel={strings.download}
                  stop
                  act={
                    f.state === 'READY' || f.state === 'HELD'
                      ? () => void download({ ref: f.ref }).catch(tell)
                      : undefined
                  }
                />
                <button
                  class="icon"
                  aria-label={strings.delete(name)}
                  onClick={() =>
                    confirm(
                      strings.deleteAsk,
                      strings.deleteDescription(name),
                      t.delete,
                      () => void remove(f).catch(() => {}),
                    )
                  }
                >
                  <Icon name="bin" />
                </button>
              </li>
            );
          })}
        </ul>
      )}
      <div ref={end} class="end" />
    </>
  );
}

const tell = (error: unknown) => {
  lastError.value = strings.troubles[toFileError(error)];
};
