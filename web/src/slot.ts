// A slot lets a module show or call code without importing it. The module declares the slot and reads it, and a
// feature fills it in its feature.tsx. See "Features and slots" in web/README.md.

import type { VNode } from 'preact';

/** A fill returns a falsy value if it does not apply, as in `isBot(id) && <BotRows />`. */
type Fill<Args extends unknown[], Result> = (...args: Args) => Result | false | 0 | '' | null | undefined;

/** A Slot is a list of functions. They run inside the reader's render, so they can read signals, but not use hooks. */
export class Slot<Args extends unknown[] = [], Result = VNode> {
  readonly #fills: Fill<Args, Result>[] = [];

  add(fill: Fill<Args, Result>): void {
    this.#fills.push(fill);
  }

  /** isFilled is false in a client without the features that fill the slot. */
  get isFilled(): boolean {
    return this.#fills.length > 0;
  }

  /** first calls the fills until one applies, and returns its result. */
  first(...args: Args): Result | undefined {
    for (const fill of this.#fills) {
      const result = fill(...args);
      if (result) return result;
    }
    return undefined;
  }

  /** all calls every fill, and returns the results of those that apply. */
  all(...args: Args): Result[] {
    return this.render(...args).filter((result) => result !== undefined);
  }

  /** render is like all, but leaves a gap for a fill that does not apply, so that the other views keep their state. */
  render(...args: Args): (Result | undefined)[] {
    return this.#fills.map((fill) => fill(...args) || undefined);
  }
}
