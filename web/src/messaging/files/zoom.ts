// Pan, zoom and swipe gestures for the image viewer.

import { useSignal } from '@preact/signals';
import { useRef } from 'preact/hooks';

const max = 8;
/** Minimum swipe distance in px. */
const swipe = 60;

const whole = { scale: 1, x: 0, y: 0 }; // x and y are the image's offset from center, in px.

/**
 * useZoom returns the event handlers and style for the viewer's stage. It calls `swiped` with -1 or 1 for
 * a horizontal swipe, and with 0 for a vertical swipe or a backdrop click.
 */
export function useZoom(swiped: (way: number) => void) {
  const now = useSignal(whole);
  const stage = useRef<HTMLDivElement>(null);
  const fingers = useRef(new Map<number, { x: number; y: number }>()).current;
  const moved = useRef(false);
  /** put applies a transform, clamped so that the image cannot be dragged out of view. */
  const put = ({ scale, x, y }: typeof whole) => {
    const image = stage.current!.firstElementChild as HTMLElement;
    const within = (n: number, size: number, room: number) => {
      const free = Math.max(0, size * scale - room) / 2;
      return Math.max(-free, Math.min(n, free));
    };
    now.value = {
      scale,
      x: within(x, image.offsetWidth, stage.current!.clientWidth),
      y: within(y, image.offsetHeight, stage.current!.clientHeight),
    };
  };
  /** by zooms by `factor`, anchored at the viewport point `at`. */
  const by = (factor: number, at?: { x: number; y: number }) => {
    const { left, top, width, height } = stage.current!.getBoundingClientRect();
    const [x, y] = at ? [at.x - left - width / 2, at.y - top - height / 2] : [0, 0];
    const scale = Math.max(1, Math.min(now.value.scale * factor, max));
    const k = scale / now.value.scale;
    put({ scale, x: x - (x - now.value.x) * k, y: y - (y - now.value.y) * k });
  };
  const lift = (e: PointerEvent) => {
    if (!fingers.delete(e.pointerId) || now.value.scale > 1) return;
    const { x, y } = now.value;
    now.value = whole;
    if (e.type === 'pointerup' && Math.max(Math.abs(x), Math.abs(y) / 2) > swipe)
      swiped(Math.abs(x) > Math.abs(y) ? -Math.sign(x) : 0);
  };
  const on = {
    ref: stage,
    onPointerDown(e: PointerEvent) {
      moved.current = false;
      if (!e.button && (e.pointerType !== 'mouse' || !(e.target instanceof HTMLVideoElement)))
        fingers.set(e.pointerId, { x: e.x, y: e.y });
    },
    onPointerMove(e: PointerEvent) {
      const was = fingers.get(e.pointerId);
      if (!was || (!moved.current && Math.hypot(e.x - was.x, e.y - was.y) < 4)) return;
      moved.current = true;
      stage.current!.setPointerCapture(e.pointerId);
      const other = [...fingers.values()].find((f) => f !== was);
      fingers.set(e.pointerId, { x: e.x, y: e.y });
      const next = { ...now.value, x: now.value.x + e.x - was.x, y: now.value.y + e.y - was.y };
      if (other)
        by(Math.hypot(e.x - other.x, e.y - other.y) / (Math.hypot(was.x - other.x, was.y - other.y) || 1), other);
      else if (next.scale > 1) put(next);
      else now.value = next;
    },
    onPointerUp: lift,
    onPointerCancel: lift,
    onWheel(e: WheelEvent) {
      e.preventDefault();
      if (!stage.current!.querySelector('video')) by(Math.exp(-e.deltaY / (e.ctrlKey ? 100 : 400)), e);
    },
    onDblClick(e: MouseEvent) {
      if (!stage.current!.querySelector('video')) by(now.value.scale > 1 ? 0 : 2.5, e);
    },
    onClick(e: MouseEvent) {
      if (e.target === stage.current && !moved.current) swiped(0);
    },
  };
  const { scale, x, y } = now.value;
  return {
    on,
    by,
    scale,
    reset: () => {
      now.value = whole;
    },
    style: { '--move': `translate(${x}px, ${y}px) scale(${scale})` },
  };
}
