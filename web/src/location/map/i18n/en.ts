// English strings for maps. The other languages must match this type.

export const en = {
  zoomIn: 'Zoom in',
  zoomOut: 'Zoom out',
  recenter: 'Recenter',
};

export type Strings = typeof en;
