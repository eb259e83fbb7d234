// Reports post views to the server. The server counts each viewer once, so the client doesn't need to
// remember what it has reported.

import { useEffect, useRef } from 'preact/hooks';
import { call } from '../../api/socket.ts';
import type { PostItem } from '@kith/sdk/types';
import { me } from '../../store/state.ts';

/**
 * How long a post's header must stay on screen to count as a view, in ms. This excludes posts that the
 * user scrolls past.
 */
const minViewTime = 1000;
const max = 20;

const waiting = new Map<number, number[]>();

function viewed(conversation_id: number, seq: number) {
  const seqs = waiting.get(conversation_id) ?? [];
  waiting.set(conversation_id, seqs);
  if (seqs.push(seq) > 1) return;
  setTimeout(() => {
    waiting.delete(conversation_id);
    call('Posts.View', { conversation_id, seqs: seqs.slice(0, max) }).catch(() => {}); // View counts are best effort.
  }, 100);
}

/**
 * useViewTracking returns a ref to attach to a post's element. Once the post has been viewed, it reports
 * the view and calls `then`.
 */
export function useViewTracking({ conversation_id = 0, seq = 0, by }: PostItem, then?: () => void) {
  const [box, told] = [useRef<HTMLElement>(null), useRef(then)];
  told.current = then;
  useEffect(() => {
    const head = box.current?.querySelector('header');
    if (!head || by === me.value) return;
    let timer = 0;
    const watch = new IntersectionObserver((all) => {
      clearInterval(timer);
      if (all.at(-1)!.isIntersecting) timer = self.setInterval(look, minViewTime);
    });
    const stop = () => {
      watch.disconnect();
      clearInterval(timer);
    };
    const look = () => {
      if (document.visibilityState === 'visible' && !head.closest('[inert]')) {
        stop();
        viewed(conversation_id, seq);
        told.current?.();
      }
    };
    watch.observe(head);
    return stop;
  }, [conversation_id, seq]);
  return box;
}
