// Copies the Blobs in a value to ArrayBuffers and back. IndexedDB rejects Blobs in Safari's private tabs.

/** maxCopiedBytes limits the Blobs of one value, which are read into memory. */
const maxCopiedBytes = 64 << 20;

interface StoredBlob extends FilePropertyBag {
  name?: string;
  blobBytes?: ArrayBuffer;
}

/** copyBlobs returns a value without Blobs. It returns the value itself if it has none, or if they are too large. */
export async function copyBlobs(value: unknown): Promise<unknown> {
  const copies: [Blob, StoredBlob][] = [];
  const withCopiedBlobs = replaceParts(value, (part) => {
    if (!(part instanceof Blob)) return undefined;
    const { type, name, lastModified } = part as File;
    const copy = { type, name, lastModified };
    copies.push([part, copy]);
    return copy;
  });
  if (!copies.length || copies.reduce((sum, [blob]) => sum + blob.size, 0) > maxCopiedBytes) return value;
  for (const [blob, copy] of copies) copy.blobBytes = await blob.arrayBuffer();
  return { withCopiedBlobs };
}

/** restoreBlobs reverses copyBlobs. It does not traverse other values. */
export function restoreBlobs(stored: unknown): unknown {
  const value = (stored as { withCopiedBlobs?: unknown } | null)?.withCopiedBlobs;
  if (!value) return stored;
  return replaceParts(value, (part) => {
    const copy = (part ?? {}) as StoredBlob;
    if (!copy.blobBytes) return undefined;
    return copy.name === undefined ? new Blob([copy.blobBytes], copy) : new File([copy.blobBytes], copy.name, copy);
  });
}

/** replaceParts copies nested arrays and plain objects. `replace` returns undefined for a part that stays. */
function replaceParts(value: unknown, replace: (part: unknown) => unknown): unknown {
  const replaced = replace(value);
  if (replaced) return replaced;
  if (Array.isArray(value)) return value.map((part) => replaceParts(part, replace));
  if (value?.constructor !== Object) return value;
  return Object.fromEntries(Object.entries(value).map(([key, part]) => [key, replaceParts(part, replace)]));
}
