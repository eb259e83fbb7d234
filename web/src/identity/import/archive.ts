// Reads the files of a data export. The archive is untrusted, so every size is limited and every file that
// is read is checked against the manifest.

import { BlobReader, Uint8ArrayWriter, ZipReader, type FileEntry } from '@zip.js/zip.js/lib/zip-core-custom.js';
import * as v from 'valibot';

/** The archive layout that this client understands. */
const supportedFormat = 1;
/** The ZIP directory and the manifest stay in memory. */
const maxEntries = 100_000;
/** The largest JSON file is the manifest, at about 300 bytes per entry. */
const maxJsonBytes = 32 << 20;
/** This limits the work that a ZIP bomb can cause. */
const maxTotalJsonBytes = 512 << 20;
/** A photo or video must fit in memory, because browsers cannot hash a stream. */
const maxMediaBytes = 256 << 20;

export type ArchiveProblem = 'notAnExport' | 'incomplete' | 'altered' | 'newerFormat' | 'tooLarge' | 'needsHttps';

/** ArchiveError means that nothing can be imported from a file. */
export class ArchiveError extends Error {
  readonly problem: ArchiveProblem;
  constructor(problem: ArchiveProblem) {
    super(problem);
    this.problem = problem;
  }
}

const ManifestHeader = v.object({ format: v.number(), made_at: v.pipe(v.string(), v.isoTimestamp()) });
const Manifest = v.object({
  ...ManifestHeader.entries,
  user_id: v.string(),
  files: v.array(
    v.object({
      path: v.string(),
      bytes: v.number(),
      sha256: v.string(),
      ref: v.optional(v.string()),
      damaged: v.optional(v.boolean()),
    }),
  ),
});

export type Archive = Awaited<ReturnType<typeof openArchive>>;

/** openArchive reads an export's manifest. It and the returned functions throw ArchiveError. */
export async function openArchive(file: Blob) {
  if (!crypto.subtle) throw new ArchiveError('needsHttps');
  const entries = await listEntries(file);
  const manifest = await readManifest(entries.get('manifest.json'));
  if (manifest.files.some((f) => entries.get(f.path)?.uncompressedSize !== f.bytes)) throw new ArchiveError('altered');
  const checksums = new Map(manifest.files.map((f) => [f.path, f.sha256]));
  const media = new Map(
    manifest.files.filter((f) => f.ref && !f.damaged && f.bytes <= maxMediaBytes).map((f) => [f.ref, f.path]),
  );
  let jsonBytes = 0;

  async function read(path: string, limit: number) {
    const bytes = checksums.has(path) && (await extract(entries.get(path)!, limit));
    if (!bytes || (await sha256(bytes)) !== checksums.get(path)) throw new ArchiveError('altered');
    return bytes;
  }

  async function readJson<T>(path: string, schema: v.GenericSchema<unknown, T>): Promise<T> {
    const bytes = await read(path, Math.min(maxJsonBytes, maxTotalJsonBytes - jsonBytes));
    jsonBytes += bytes.length;
    return parse(schema, decodeJson(bytes));
  }

  return {
    userId: manifest.user_id,
    exportedAt: Date.parse(manifest.made_at),
    readJson,
    /** readPages yields 1.json, 2.json and so on from a directory. */
    async *readPages<T>(directory: string, schema: v.GenericSchema<unknown, T>) {
      for (let n = 1; checksums.has(`${directory}/${n}.json`); n++) yield readJson(`${directory}/${n}.json`, schema);
    },
    /** hasMedia reports whether the archive has a usable copy of an uploaded file. */
    hasMedia: (ref: string) => media.has(ref),
    readMedia: async (ref: string) => new Blob([await read(media.get(ref)!, maxMediaBytes)]),
  };
}

/** parse returns the fields of `value` that the schema lists. */
export function parse<T>(schema: v.GenericSchema<unknown, T>, value: unknown, problem: ArchiveProblem = 'altered'): T {
  const result = v.safeParse(schema, value, { abortEarly: true });
  if (!result.success) throw new ArchiveError(problem);
  return result.output;
}

async function listEntries(file: Blob) {
  const entries = new Map<string, FileEntry>();
  let count = 0;
  try {
    for await (const entry of new ZipReader(new BlobReader(file)).getEntriesGenerator()) {
      if (++count > maxEntries) break;
      if (!entry.directory) entries.set(entry.filename, entry);
    }
  } catch {
    const startsLikeZip = (await file.slice(0, 2).text()) === 'PK';
    throw new ArchiveError(startsLikeZip ? 'incomplete' : 'notAnExport');
  }
  if (count > maxEntries) throw new ArchiveError('tooLarge');
  return entries;
}

async function readManifest(entry?: FileEntry) {
  const json = entry && decodeJson(await extract(entry, maxJsonBytes));
  if (parse(ManifestHeader, json, 'notAnExport').format > supportedFormat) throw new ArchiveError('newerFormat');
  return parse(Manifest, json);
}

/** extract decompresses an entry. The library fails as soon as the data exceeds its declared size. */
async function extract(entry: FileEntry, limit: number) {
  if (entry.uncompressedSize > limit) throw new ArchiveError('tooLarge');
  try {
    return await entry.getData(new Uint8ArrayWriter(), { useWebWorkers: false });
  } catch {
    throw new ArchiveError('altered');
  }
}

function decodeJson(bytes: Uint8Array): unknown {
  try {
    return JSON.parse(new TextDecoder().decode(bytes));
  } catch {
    return undefined; // No schema accepts this.
  }
}

async function sha256(bytes: BufferSource) {
  const digest = new Uint8Array(await crypto.subtle.digest('SHA-256', bytes));
  return Array.from(digest, (byte) => byte.toString(16).padStart(2, '0')).join('');
}
