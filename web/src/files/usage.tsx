// The files that the person has on the server, and how much of their space they take.

import { useSignal } from '@preact/signals';
import { call, open } from '../api/socket.ts';
import type { FileItem } from '../api/types.gen.ts';
import { usePages } from '../groups/pagination.ts';
import { Icon, type IconName } from '../ui/icons.tsx';
import { confirm } from '../ui/sheet.tsx';
import { post, refusal } from '../store/outbox.ts';
import { brief, bytes, t } from '../i18n/index.ts';
import { forget } from './cache.ts';
import { Line } from './document.tsx';
import { download, troubleOf } from './fetch.ts';
import { say } from './strings.ts';

const icons: Record<string, IconName> = { IMAGE: 'photo', AUDIO: 'mic', VIDEO: 'play' };

export function OwnFiles() {
  const space = useSignal<{ used_bytes?: number; quota_bytes?: number } | undefined>(undefined);
  const { items, end } = usePages<FileItem>(
    async (cursor) => {
      const page = (space.value = await call('Files.List', { cursor }));
      return { items: page.files ?? [], cursor: page.cursor };
    },
    (there, more) => [...there, ...more],
  );
  const remove = async ({ ref }: FileItem) => {
    await post('Files.Delete', { ref });
    items.value = items.value?.filter((f) => f.ref !== ref);
    forget((place) => place.ref === ref);
    space.value = await call('Files.List', { limit: 1 });
  };
  const { used_bytes: used = 0, quota_bytes: quota = 0 } = space.value ?? {};
  return (
    <>
      <h2>{say.yourFiles}</h2>
      {!space.value ? (
        !open.value && <p class="soft">{say.needsConnection}</p>
      ) : (
        <ul class="card rows owned">
          <li>
            <span class="grow">
              <b>{say.used(bytes(used), bytes(quota))}</b>
              <span class="meter" style={{ '--part': Math.min(1, used / (quota || 1)) }} />
              <span class="small soft">{say.usedSays}</span>
            </span>
          </li>
          {items.value?.map((f) => {
            const name = f.name || t.file;
            const says = [bytes(f.bytes ?? 0), brief(f.at ?? 0), say.states[f.state ?? 'UPLOADING']]
              .filter(Boolean)
              .join(' · ');
            return (
              <li key={f.ref}>
                <Line
                  icon={icons[f.kind ?? ''] ?? 'file'}
                  name={name}
                  says={says}
                  does={say.download}
                  stop
                  act={
                    f.state === 'READY' || f.state === 'HELD'
                      ? () => void download({ ref: f.ref }).catch(tell)
                      : undefined
                  }
                />
                <button
                  class="icon"
                  aria-label={say.delete(name)}
                  onClick={() =>
                    confirm(say.deleteAsk, say.deleteSays(name), t.delete, () => void remove(f).catch(() => {}))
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

const tell = (no: unknown) => {
  refusal.value = say.troubles[troubleOf(no)];
};
