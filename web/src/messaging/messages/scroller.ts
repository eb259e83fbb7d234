// Scroll anchoring for the message list. Visible messages stay in place when other content is added or
// removed.

import type { Viewport } from './read-state.ts';

/** The list auto-scrolls to new messages while it is within this many px of the bottom. */
const nearEnd = 40;

/**
 * ScrollAnchor is a visible message's position in the scrollable content. `seq` is 0 for a streaming
 * answer, and `sliver` is true if the message is mostly scrolled out of view.
 */
interface ScrollAnchor {
  seq: number;
  top: number;
  height: number;
  sliver: boolean;
}

const growing = '.bubble.streaming-answer';

export class Scroller {
  box!: HTMLElement;
  atEnd = true;
  /** The seq of the first visible message, or 0 if there is none. */
  first = 0;
  /** The y coordinate of the first visible message in the browser window, in px. */
  firstTop = 0;
  /** scrollTop, scrollHeight, clientHeight and the anchors, as of the last call to look. */
  private was = { top: -1, height: 0, sight: 0, places: [] as ScrollAnchor[] };

  below = () => this.box.scrollHeight - this.box.scrollTop - this.box.clientHeight;
  find = (seq: number) => this.box.querySelector<HTMLElement>(`[data-seq="${seq}"]`);
  resized = () => this.box.scrollHeight !== this.was.height || this.box.clientHeight !== this.was.sight;
  /**
   * scrolled returns the px scrolled down since the last call to look. It reads scrollTop because scroll
   * events lag by a frame. A positive result always comes from the user.
   */
  scrolled = () => (this.was.top < 0 ? 0 : this.box.scrollTop - this.was.top);

  /** showsAtEnd reports whether a message would be in view if the list were scrolled to the bottom. */
  showsAtEnd(seq: number): boolean {
    const top = this.find(seq)?.getBoundingClientRect().top ?? -Infinity;
    return top - this.below() >= this.box.getBoundingClientRect().top;
  }

  /** leave discards the anchors and the saved scroll position before a jump. */
  leave(toEnd: boolean) {
    this.atEnd = toEnd;
    this.first = 0;
    this.was = { ...this.was, top: -1, places: [] };
  }

  /**
   * keep scrolls `target` to the y coordinate `top`, or by default into the upper part of the viewport. If `target`
   * is null, it restores the user's position.
   */
  keep(target: HTMLElement | null, top?: number) {
    const { box, was } = this;
    if (target)
      box.scrollTop +=
        target.getBoundingClientRect().top - (top ?? box.getBoundingClientRect().top + box.clientHeight / 4);
    else if (this.atEnd && !this.hasLeftEnd()) box.scrollTop = box.scrollHeight;
    else {
      const moved = this.moved();
      const pushed = box.scrollHeight < was.height && this.below() < 1; // The content shrank, so the browser clamped scrollTop.
      if (moved) box.scrollTop = (pushed ? was.top : box.scrollTop) + moved;
    }
  }

  /**
   * moved returns how far the first surviving anchor has shifted down, preferring mostly visible anchors.
   * If the anchor shrank out of view, it measures the bottom edge instead.
   */
  private moved(): number {
    const { box, was } = this;
    for (const { seq, top, height } of was.places.toSorted((a, b) => Number(a.sliver) - Number(b.sliver))) {
      const now = (seq ? this.find(seq) : box.querySelector(growing))?.getBoundingClientRect();
      if (now)
        return (
          now.top +
          box.scrollTop -
          top +
          (top + now.height < was.top + box.getBoundingClientRect().top ? now.height - height : 0)
        );
    }
    return 0;
  }

  /**
   * hasLeftEnd reports whether the user has scrolled up from the bottom since the last call to look. The
   * browser also reduces scrollTop when the content shrinks or the viewport grows, so the gap must exist
   * with both the old and the new sizes.
   */
  private hasLeftEnd(): boolean {
    const { box, was } = this;
    return (
      box.scrollTop < was.top &&
      Math.min(was.height, box.scrollHeight) - box.scrollTop - Math.max(was.sight, box.clientHeight) >= nearEnd
    );
  }

  /**
   * look records the scroll position and anchors, and returns the viewport. `atNow` is true if the latest
   * messages are rendered.
   */
  look(atNow: boolean, scrolled: number): Viewport {
    const { box } = this;
    const { top, bottom } = box.getBoundingClientRect();
    const places: ScrollAnchor[] = [];
    for (const el of box.querySelectorAll<HTMLElement>(`[data-seq], ${growing}`)) {
      const r = el.getBoundingClientRect();
      if (r.bottom <= top) continue;
      if (r.top >= bottom) break;
      const sliver = r.bottom - top < Math.min(r.height, box.clientHeight) / 2;
      places.push({ seq: Number(el.dataset.seq ?? 0), top: r.top + box.scrollTop, height: r.height, sliver });
    }
    this.first = places[0]?.seq ?? 0;
    this.firstTop = (places[0]?.top ?? 0) - box.scrollTop;
    this.atEnd = atNow && this.below() < nearEnd;
    this.was = { top: box.scrollTop, height: box.scrollHeight, sight: box.clientHeight, places };
    return {
      first: this.first,
      last: places.findLast((p) => p.seq)?.seq ?? 0,
      answer: places.some((p) => !p.seq),
      atEnd: this.atEnd,
      scrolled,
    };
  }
}
