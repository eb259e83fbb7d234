// Thumbnails of inline results. They come from this server, so the browser never contacts the bot.

import { useSignal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import { httpCall } from '../../api/http.ts';
import type { InlineResult } from '@kith/sdk/types';

/** Each queue runs one request at a time, which leaves connections free for the next query. */
const queues = [Promise.resolve(), Promise.resolve(), Promise.resolve()];

/** Thumbnail loads a result's image when it scrolls into view. Until then, it shows the title's initial. */
export function Thumbnail({ result: { thumbnail_token: token, title = '' } }: { result: InlineResult }) {
  const box = useRef<HTMLSpanElement>(null);
  const url = useSignal('');
  useEffect(() => {
    if (!token) return;
    const load = async () => {
      if (!box.current) return; // The query has changed.
      const reply = await httpCall('Inline.Thumbnail', { token }).catch(() => undefined);
      if (reply) url.value = `data:${reply.mime};base64,${reply.image}`;
    };
    const observer = new IntersectionObserver((entries) => {
      if (!entries.some((e) => e.isIntersecting)) return;
      observer.disconnect();
      queues.push(queues.shift()!.then(load));
    });
    observer.observe(box.current!);
    return () => observer.disconnect();
  }, [token]);
  return (
    <span class="inline-thumbnail soft" ref={box} aria-hidden="true">
      {url.value ? <img src={url.value} alt="" /> : [...title][0]}
    </span>
  );
}
