// A fake GIF provider with the search endpoints of Tenor's API, version 2.

import { once } from 'node:events';
import { createServer } from 'node:http';

const resultCount = 6;

/** sampleGif returns a GIF of one pixel, which alternates between two colors that depend on `n`. */
function sampleGif(n) {
  const palette = Buffer.of(40 * n, 140, 220 - 30 * n, 40 * n, 170, 220 - 30 * n).toString('hex');
  const frame = (pixel) => `21f9040032000000 2c000000000100010000 0202${pixel}0100`;
  const hex = `474946383961 01000100800000 ${palette} 21ff0b4e45545343415045322e300301000000 ${frame('44')} ${frame('4c')} 3b`;
  return Buffer.from(hex.replaceAll(' ', ''), 'hex');
}

/** startGifProvider returns the provider, with the server's `settings` for it. Set `down` to make it fail. */
export async function startGifProvider() {
  const server = createServer((request, reply) => {
    const { pathname, searchParams, origin } = new URL(request.url, `http://${request.headers.host}`);
    if (provider.down) return reply.writeHead(502).end();
    if (pathname.endsWith('.gif')) return reply.end(sampleGif(Number.parseInt(pathname.slice(1), 10)));
    const results = Array.from({ length: resultCount }, (_, i) => ({
      content_description: `${searchParams.get('q') ?? 'popular'} ${i + 1}`,
      media_formats: { gif: { url: `${origin}/${i}.gif`, dims: [1, 1] } },
    }));
    reply.end(JSON.stringify({ results, next: '' }));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const provider = {
    down: false,
    settings: [`gifs.url=http://127.0.0.1:${server.address().port}/v2`, 'gifs.name=Otters'],
    close: () => void server.close(),
  };
  return provider;
}
