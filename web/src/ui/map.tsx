// Shared map helpers: size tracking, the scale bar and distance formatting.

import { useSignal } from '@preact/signals';
import type { RefObject } from 'preact';
import { useLayoutEffect } from 'preact/hooks';
import { language } from '../i18n/index.ts';
import './map.css';

/** useSize returns the width and the height of an element, in px. */
export function useSize(box: RefObject<HTMLElement | null>) {
  const size = useSignal<readonly [number, number]>([0, 0]);
  useLayoutEffect(() => {
    const watch = new ResizeObserver(([entry]) => {
      size.value = [entry!.contentRect.width, entry!.contentRect.height];
    });
    watch.observe(box.current!);
    return () => watch.disconnect();
  }, []);
  return size.value;
}

/**
 * roundDistance returns the largest round distance in km (1, 2 or 5 times a power of 10) that fits in
 * `most` px.
 */
export function roundDistance(perKm: number, most: number) {
  const power = 10 ** Math.floor(Math.log10(most / perKm));
  return power * ([5, 2].find((n) => n * power * perKm <= most) ?? 1);
}

export function ScaleBar({ perKm, most }: { perKm: number; most: number }) {
  const km = roundDistance(perKm, most);
  return (
    <span class="ruler tiny" aria-hidden="true">
      <i style={{ width: `${km * perKm}px` }} />
      {formatDistance(km)}
    </span>
  );
}

export const formatDistance = (km: number, digits = km < 10 ? 1 : 2) =>
  (km < 0.8 ? km * 1000 : km).toLocaleString(language.value, {
    style: 'unit',
    unit: km < 0.8 ? 'meter' : 'kilometer',
    maximumSignificantDigits: digits,
  });
