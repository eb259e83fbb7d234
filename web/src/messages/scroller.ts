// The box in which messages scroll. Whatever is added or removed, what the person looks at stays where it is.

import type { Sight } from './reader.ts';

/** Who is less than so many px above the end follows new messages. */
const nearEnd = 40;

export class Scroller {
  box!: HTMLElement;
  atEnd = true;
  /** anchor is the seq of the first message in sight; 0 without any. */
  anchor = 0;
  /** How things were at the last look. top is how far it was scrolled, and at where the anchor was within everything that can be scrolled. */
  private was = { top: -1, at: 0, height: 0, sight: 0 };

  below = () => this.box.scrollHeight - this.box.scrollTop - this.box.clientHeight;
  find = (seq: number) => this.box.querySelector<HTMLElement>(`[data-seq="${seq}"]`);
  resized = () => this.box.scrollHeight !== this.was.height || this.box.clientHeight !== this.was.sight;
  /** scrolled is how far the box has scrolled down since the last look. The browser tells of that only with its next frame, and never scrolls down by itself. */
  scrolled = () => (this.was.top < 0 ? 0 : this.box.scrollTop - this.was.top);

  /** leave gives up the place, and what was scrolled so far. */
  leave(toEnd: boolean) {
    this.atEnd = toEnd;
    this.anchor = 0;
    this.was.top = -1;
  }

  /** keep scrolls to a message or, without one, back to where the person was. */
  keep(target: HTMLElement | null) {
    const { box, was } = this;
    const anchor = this.find(this.anchor);
    if (target) box.scrollTop += target.getBoundingClientRect().top - box.getBoundingClientRect().top - box.clientHeight / 4;
    else if (this.atEnd && !this.hasLeftEnd()) box.scrollTop = box.scrollHeight;
    else if (anchor) {
      const moved = anchor.getBoundingClientRect().top + box.scrollTop - was.at;
      const pushed = box.scrollHeight < was.height && this.below() < 1; // The browser has scrolled, because the rest is gone.
      if (moved) box.scrollTop = (pushed ? was.top : box.scrollTop) + moved;
    }
  }

  /**
   * hasLeftEnd says that the person has scrolled up since the last look. The browser does that by itself, too, when the
   * messages shrink or their box grows. That leaves no gap by the old or by the new sizes.
   */
  private hasLeftEnd(): boolean {
    const { box, was } = this;
    return box.scrollTop < was.top && Math.min(was.height, box.scrollHeight) - box.scrollTop - Math.max(was.sight, box.clientHeight) >= nearEnd;
  }

  /** look remembers how things are, and returns what is in sight. atNow says that the page has the newest messages. */
  look(atNow: boolean, scrolledOn: boolean): Sight {
    const { box } = this;
    const { top, bottom } = box.getBoundingClientRect();
    let [first, last, at] = [0, 0, 0];
    for (const el of box.querySelectorAll<HTMLElement>('[data-seq]')) {
      const r = el.getBoundingClientRect();
      if (r.bottom <= top) continue;
      if (r.top >= bottom) break;
      last = Number(el.dataset.seq);
      if (!first) [first, at] = [last, r.top + box.scrollTop];
    }
    this.anchor = first;
    this.atEnd = atNow && this.below() < nearEnd;
    this.was = { top: box.scrollTop, at, height: box.scrollHeight, sight: box.clientHeight };
    return { first, last, atEnd: this.atEnd, scrolledOn };
  }
}
