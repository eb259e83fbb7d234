// Decides which rows of a long list are drawn, and where.

/** A list of up to this many rows is drawn whole, so that the browser's search finds all of them. */
export const maxWholeRows = 60;

/** How far beyond each edge of the window rows are drawn, in px. */
const overscan = 400;

/** A Viewport is the window's extent in px, from the top of the first row. */
export interface Viewport {
  top: number;
  bottom: number;
}

/** A PlacedRow is a row to draw. `gap` is the height of the omitted rows before it, in px. */
export interface PlacedRow {
  index: number;
  gap: number;
}

/**
 * placeRows returns the rows that are near the viewport or in `kept`. It always includes the first and last rows, which
 * give the list its height, and which the Home and End keys reach.
 */
export function placeRows(heights: readonly number[], viewport: Viewport, kept: readonly number[]): PlacedRow[] {
  const rows: PlacedRow[] = [];
  let top = 0;
  let gap = 0;
  heights.forEach((height, index) => {
    const isNear = top + height > viewport.top - overscan && top < viewport.bottom + overscan;
    const isEdge = !index || index === heights.length - 1;
    top += height;
    if (isNear || isEdge || heights.length <= maxWholeRows || kept.includes(index)) {
      rows.push({ index, gap });
      gap = 0;
    } else gap += height;
  });
  return rows;
}
