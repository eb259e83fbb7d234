// What maps share: their ground, its size, and their scale.

import { useSignal } from '@preact/signals';
import type { RefObject } from 'preact';
import { useLayoutEffect } from 'preact/hooks';
import { language } from '../text/index.ts';
import './ground.css';

/** useRoom returns the shorter side of an element, in px. */
export function useRoom(box: RefObject<HTMLElement | null>): number {
  const room = useSignal(0);
  useLayoutEffect(() => {
    const watch = new ResizeObserver(([entry]) => { room.value = Math.min(entry!.contentRect.width, entry!.contentRect.height); });
    watch.observe(box.current!);
    return () => watch.disconnect();
  }, []);
  return room.value;
}

/** Ruler shows the longest round distance that has room in `most` px. */
export function Ruler({ perKm, most }: { perKm: number; most: number }) {
  const power = 10 ** Math.floor(Math.log10(most / perKm));
  const km = power * ([5, 2].find((n) => n * power * perKm <= most) ?? 1);
  return <span class="ruler tiny" aria-hidden="true"><i style={{ width: `${km * perKm}px` }} />{distance(km)}</span>;
}

export const distance = (km: number, digits = km < 10 ? 1 : 2) => (km < 0.8 ? km * 1000 : km).toLocaleString(language.value, { style: 'unit', unit: km < 0.8 ? 'meter' : 'kilometer', maximumSignificantDigits: digits });
