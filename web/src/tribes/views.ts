// Tells the server which posts have been on the screen. It counts each reader once, so nothing is remembered beyond this page.

import { useEffect, useRef } from 'preact/hooks';
import { call } from '../api/socket.ts';
import type { PostItem } from '../api/types.gen.ts';
import { me } from '../store/state.ts';

/** A post counts when its head has been on the screen for so many ms: not one that is scrolled past. */
const minViewTime = 1000;
const most = 20;

const waiting = new Map<number, number[]>();

function viewed(conversation_id: number, seq: number) {
  const seqs = waiting.get(conversation_id) ?? [];
  waiting.set(conversation_id, seqs);
  if (seqs.push(seq) > 1) return;
  setTimeout(() => {
    waiting.delete(conversation_id);
    call('Posts.View', { conversation_id, seqs: seqs.slice(0, most) }).catch(() => {}); // A view may be lost.
  }, 100);
}

/** useViewTracking returns the ref for the element of a post. `then` hears of the view, too. */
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
