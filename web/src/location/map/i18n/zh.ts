import type { Strings } from './en.ts';

export const zh: Strings = {
  zoomIn: '放大',
  zoomOut: '缩小',
  recenter: '回到初始位置',
};
