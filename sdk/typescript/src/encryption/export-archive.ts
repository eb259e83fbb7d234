// Writes the ZIP file of an export.

import { BlobReader, BlobWriter, TextWriter, ZipReader, ZipWriter } from '@zip.js/zip.js/lib/zip-core-custom.js';
import { KithError } from '../errors.ts';

/** Manifest is the `manifest.json` of the server's export. See docs/privacy.md. */
interface Manifest {
  files: { path: string; bytes: number; sha256: string }[];
}

const manifestPath = 'manifest.json';
const indexPath = 'index.html';

/** Workers would need a script that the page's content security policy allows. */
const inThisThread = { useWebWorkers: false };

async function sha256(file: Blob): Promise<string> {
  const digest = await crypto.subtle.digest('SHA-256', await file.arrayBuffer());
  return [...new Uint8Array(digest)].map((byte) => byte.toString(16).padStart(2, '0')).join('');
}

export class ExportArchive {
  readonly #zip = new ZipWriter(new BlobWriter('application/zip'), inThisThread);
  #manifest?: Manifest;

  /**
   * copy adds the entries of the server's export, and continues its manifest. It returns the text of `index.html`
   * instead of adding it. It fails with `invalid_export`.
   */
  async copy(base: Blob): Promise<string> {
    let index: string | undefined;
    try {
      for await (const entry of new ZipReader(new BlobReader(base), inThisThread).getEntriesGenerator()) {
        if (entry.directory) continue;
        if (entry.filename === indexPath) index = await entry.getData(new TextWriter());
        else if (entry.filename === manifestPath) this.#manifest = JSON.parse(await entry.getData(new TextWriter()));
        else {
          const { readable, writable } = new TransformStream<Uint8Array, Uint8Array>();
          const options = { level: entry.compressionMethod ? undefined : 0, lastModDate: entry.lastModDate };
          await Promise.all([entry.getData(writable), this.#zip.add(entry.filename, readable, options)]);
        }
      }
      if (!this.#manifest || !index) throw new Error('it has no manifest or index');
      this.#manifest.files = this.#manifest.files.filter(({ path }) => path !== indexPath);
      return index;
    } catch (cause) {
      throw new KithError('invalid', "cannot read the server's export", { reason: 'invalid_export', cause });
    }
  }

  /** add compresses only text, because most attachments are already compressed. */
  async add(path: string, content: string | Blob): Promise<void> {
    const file = new Blob([content]);
    await this.#zip.add(path, new BlobReader(file), { level: typeof content === 'string' ? undefined : 0 });
    this.#manifest?.files.push({ path, bytes: file.size, sha256: await sha256(file) });
  }

  async close(): Promise<Blob> {
    if (this.#manifest) await this.add(manifestPath, JSON.stringify(this.#manifest, undefined, 1));
    return this.#zip.close();
  }
}
