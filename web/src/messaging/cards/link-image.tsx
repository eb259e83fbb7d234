// The image of a link card, downloaded from this server while it is within one screen of the viewport.

import { useSignal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import type { FilePlace } from '@kith/sdk/types';
import { useBlur } from '../files/common.tsx';
import { isFinal, useFile } from '../files/fetch.ts';

export function LinkImage({ place, blur, wide }: { place: FilePlace; blur?: string; wide: boolean }) {
  const image = useRef<HTMLImageElement>(null);
  const near = useSignal(false);
  useEffect(() => {
    const observer = new IntersectionObserver(
      (entries) => {
        near.value = entries.at(-1)!.isIntersecting;
      },
      { root: image.current!.closest('.scroll'), rootMargin: '100% 0px' },
    );
    observer.observe(image.current!.closest('a')!);
    return () => observer.disconnect();
  }, []);
  const { url, trouble } = useFile(near.value ? place : undefined, wide ? 'medium' : 'small');
  const placeholder = useBlur(blur);
  return <img ref={image} src={url ?? placeholder} alt="" hidden={isFinal(trouble)} draggable={false} />;
}
