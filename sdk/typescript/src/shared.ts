import { untracked } from '@preact/signals-core';

/** shared adds reference counting to `open`: each key has one resource, which closes with its last handle. */
export function shared<Key, Args extends unknown[], T extends { close(): void }>(open: (key: Key, ...args: Args) => T) {
  const entries = new Map<Key, { resource: T; handles: Set<T> }>();
  return (key: Key, ...args: Args): T => {
    if (!entries.has(key)) entries.set(key, { resource: untracked(() => open(key, ...args)), handles: new Set() });
    const { resource, handles } = entries.get(key)!;
    const handle: T = {
      ...resource,
      close() {
        if (!handles.delete(handle) || handles.size) return;
        entries.delete(key);
        resource.close();
      },
    };
    handles.add(handle);
    return handle;
  };
}
