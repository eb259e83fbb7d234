// The box in which messages scroll. Whatever is added or removed, what the person looks at stays where it is.

import type { Viewport } from './read-state.ts';

/** Who is less than so many px above the end follows new messages. */
const nearEnd = 40;

/** ScrollAnchor is where a message in sight is, within everything that can be scrolled. An answer that still grows has no seq. */
interface ScrollAnchor {
  seq: number;
  top: number;
  height: number;
  sliver: boolean;
} // Of a sliver, little is in sight.

const growing = '.bubble.growing';

export class Scroller {
  box!: HTMLElement;
  atEnd = true;
  /** first is the seq of the first message in sight; 0 without any. */
  first = 0;
  /** How things were at the last look. top is how far it was scrolled. */
  private was = { top: -1, height: 0, sight: 0, places: [] as ScrollAnchor[] };

  below = () => this.box.scrollHeight - this.box.scrollTop - this.box.clientHeight;
  find = (seq: number) => this.box.querySelector<HTMLElement>(`[data-seq="${seq}"]`);
  resized = () => this.box.scrollHeight !== this.was.height || this.box.clientHeight !== this.was.sight;
  /** scrolled is how far the box has scrolled down since the last look. The browser tells of that only with its next frame, and never scrolls down by itself. */
  scrolled = () => (this.was.top < 0 ? 0 : this.box.scrollTop - this.was.top);

  /** leave gives up the place, and what was scrolled so far. */
  leave(toEnd: boolean) {
    this.atEnd = toEnd;
    this.first = 0;
    this.was = { ...this.was, top: -1, places: [] };
  }

  /** keep scrolls to a message or, without one, back to where the person was. */
  keep(target: HTMLElement | null) {
    const { box, was } = this;
    if (target)
      box.scrollTop += target.getBoundingClientRect().top - box.getBoundingClientRect().top - box.clientHeight / 4;
    else if (this.atEnd && !this.hasLeftEnd()) box.scrollTop = box.scrollHeight;
    else {
      const moved = this.moved();
      const pushed = box.scrollHeight < was.height && this.below() < 1; // The browser has scrolled, because the rest is gone.
      if (moved) box.scrollTop = (pushed ? was.top : box.scrollTop) + moved;
    }
  }

  /** moved is how far the first message has moved down that was well in sight and is still there. If it has shrunk out of sight, its end counts. */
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
   * hasLeftEnd says that the person has scrolled up since the last look. The browser does that by itself, too, when the
   * messages shrink or their box grows. That leaves no gap by the old or by the new sizes.
   */
  private hasLeftEnd(): boolean {
    const { box, was } = this;
    return (
      box.scrollTop < was.top &&
      Math.min(was.height, box.scrollHeight) - box.scrollTop - Math.max(was.sight, box.clientHeight) >= nearEnd
    );
  }

  /** look remembers how things are, and returns what is in sight. atNow says that the page has the newest messages. */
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
