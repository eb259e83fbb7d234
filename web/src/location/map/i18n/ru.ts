import type { Strings } from './en.ts';

export const ru: Strings = {
  zoomIn: 'Приблизить',
  zoomOut: 'Отдалить',
  recenter: 'Исходный вид',
};
