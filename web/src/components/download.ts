// Downloads data exports, which require an access token.

import { session } from '../api/session.ts';
import { toApiError } from '../api/socket.ts';
import { language } from '../i18n/index.ts';

/** download saves a ZIP file from the server, and calls `arrived` with the number of bytes received so far. */
export async function download(path: string, name: string, arrived: (size: number) => void) {
  const answer = await fetch(path, {
    headers: { Authorization: `Bearer ${session()?.token}`, 'Accept-Language': language.value },
  });
  if (!answer.ok) throw await toApiError(await answer.json());
  let size = 0;
  const counted = answer.body!.pipeThrough(
    new TransformStream<Uint8Array, Uint8Array>({
      transform(part, to) {
        arrived((size += part.length));
        to.enqueue(part);
      },
    }),
  );
  const url = URL.createObjectURL(await new Response(counted).blob());
  Object.assign(document.createElement('a'), {
    href: url,
    download: name,
  }).click();
  setTimeout(() => URL.revokeObjectURL(url), 60_000); // Give the browser time to save the file.
}

export const downloadOwnExport = (arrived: (size: number) => void) =>
  download('/v1/export', `kith-${new Date().toISOString().slice(0, 10)}.zip`, arrived);
