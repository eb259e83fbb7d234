// HistoryView controls the message list. It slides the rendered window on scroll, jumps to messages and
// tracks what the user has read.

import { signal, type Signal } from '@preact/signals';
import { connected, type KithError } from '../../api/socket.ts';
import {
  applyEvent as logAfter,
  beginsAfter,
  empty,
  expired,
  find,
  messagesOf,
  without,
  type Log,
  type Message,
} from '@kith/sdk/log';
import { lastError } from '../../store/outbox.ts';
import { pendingMessages } from '../../store/pending-messages.ts';
import { dialog, log, me } from '../../store/state.ts';
import { catchingUp, type DetachedLog } from '../../store/sync.ts';
import { serverNow } from '../../store/time.ts';
import { modalCount } from '../../ui/sheet.tsx';
import { isBehindPanel } from '../../ui/side-panel.tsx';
import { t } from '../../i18n/index.ts';
import { loadAround, loadMore, onMessageChanges, mergeWithLatest } from './paging.ts';
import { applyViewport, firstUnread, type ReadState } from './read-state.ts';
import { isPageActive, markSeen } from './read-marker.ts';
import { Scroller } from './scroller.ts';
import type { UnreadRange } from './message-groups.tsx';
import {
  between,
  messagesInWindow,
  lastOf,
  maxMessagesFor,
  screens,
  slideWindow,
  step,
  type Window,
} from './window.ts';

/**
 * screenful returns how many one-line messages fit on the screen. A chat first renders only that many, and
 * adds more `othersAfter` ms after the first paint.
 */
const screenful = () => Math.ceil((innerHeight - aroundThem) / shortest);
const aroundThem = 150; // Height of the header and composer, in px.
const shortest = 39; // Height of a one-line message, in px.
const othersAfter = 100;
const max = () => maxMessagesFor(screenful());
const retryDelay = 2000; // Retry interval for failed fetches, in ms.
/** Delay in ms before scrolling back to unread messages, in case the user is about to jump elsewhere. */
const returnAfter = 300;

/** Events that signal the user's return to the page. Phones do not always fire `focus`. */
const returns = ['focus', 'visibilitychange'];

/** Keyframes that highlight a message after a jump. */
const flash = { boxShadow: ['0 0 0 3px var(--accent)', '0 0 0 3px transparent'] };

/** openViews has the mounted view of each conversation. */
export const openViews = new Map<number, HistoryView>();

/** Position is where the user left a conversation. */
interface Position {
  seq: number; // The first visible message.
  top: number; // See Scroller.firstTop.
  head: number; // The conversation's latest seq.
  written: number; // The time of the user's latest pending message.
}

/** positions has no entry for a conversation that the user left at its end. */
const positions = new Map<number, Position>();

export class HistoryView {
  /**
   * `far` is true when the latest message is well out of view. `past` is true when there are unread
   * messages above the viewport.
   */
  readonly far = signal(false);
  readonly past = signal(false);
  /** `scrolledTo` has the time of the first visible message. It changes whenever the user scrolls. */
  readonly scrolledTo = signal<{ at: number } | undefined>(undefined);
  fresh?: UnreadRange;
  readonly conversation: number;
  readonly elsewhere: DetachedLog = signal(undefined);
  private readonly window: Signal<Window>;
  private readonly page = new Scroller();
  private reader: ReadState = { passed: 0, is: 'ahead' };
  private rows: Message[] = []; // The most recently rendered messages.
  private drawn = false; // True after the first paint.
  private target = 0; // Seq to scroll to once it is rendered.
  private targetTop?: number; // See Scroller.keep.
  private asking?: object; // Identifies the current fetch; replies to older fetches are ignored.
  private failed = false; // The last fetch failed, so automatic fetches are paused briefly.
  private returning = 0; // Timer for scrolling back to unread messages.
  private linked = false; // The user reached this position through a link.
  private written = 0;
  private moved = false; // The user has scrolled.

  constructor(conversation: number) {
    this.conversation = conversation;
    this.drawLine();
    this.window = signal(lastOf(messagesOf(log(conversation).peek()), screenful()));
  }

  log = (): Log => this.elsewhere.value ?? log(this.conversation).value;
  atNow = () => !this.elsewhere.value && this.window.value.to === Infinity && !this.lost();
  element = () => this.page.box;
  private state = () => dialog(this.conversation)?.state ?? {};
  private unread = () => firstUnread(this.log(), this.state(), me.value, this.reader.passed);
  private redraw() {
    this.window.value = { ...this.window.value };
  }

  /** drawLine places the unread divider at the read marker. */
  private drawLine() {
    const { read = 0, unread } = this.state();
    this.fresh = unread ? { after: read, count: unread } : undefined;
  }

  /** shown returns the messages to render. While lost() is true, it keeps returning the previous messages. */
  shown(): Message[] {
    const rows = messagesInWindow(this.log(), this.window.value);
    if (!connected.value) this.changeRows((part) => without(part, expired(part.rows, serverNow())));
    if (!this.lost()) this.rows = this.page.atEnd ? rows.slice(-max()) : rows.slice(0, max());
    return this.rows;
  }

  private changeRows(how: (part: Log) => Log) {
    this.rows = messagesOf(how({ ...empty, rows: this.rows }));
  }

  /**
   * lost reports whether a sync has replaced the log with a newer range that excludes the visible
   * messages.
   */
  private lost() {
    const { atEnd, first } = this.page;
    return (
      !atEnd && !this.target && first > 0 && this.rows.some((m) => m.seq >= first && beginsAfter(this.log(), m.seq))
    );
  }

  /**
   * begin attaches the view to its scroll container and returns a cleanup function. Unless `linked` is
   * set, it scrolls to where the user left the chat, or else to the first unread message.
   */
  begin(box: HTMLElement, linked: boolean) {
    this.page.box = box;
    openViews.set(this.conversation, this);
    if (!linked && !this.restorePosition()) this.toFresh();
    const sizes = new ResizeObserver(() => {
      if (this.page.resized()) this.settle();
    });
    sizes.observe(box);
    sizes.observe(box.firstElementChild!);
    const timer = setInterval(() => {
      if (this.failed || this.lost()) this.redraw();
      this.failed = false;
    }, retryDelay);
    const stop = onMessageChanges(this.conversation, (event) => {
      if (!this.lost()) return;
      this.changeRows((part) => logAfter(part, event));
      this.redraw();
    });
    const look = () => this.settle();
    for (const event of returns) addEventListener(event, look);
    requestAnimationFrame(() =>
      setTimeout(() => {
        this.drawn = true;
        if (box.isConnected) this.fill();
      }, othersAfter),
    );
    return () => {
      this.savePosition();
      if (openViews.get(this.conversation) === this) openViews.delete(this.conversation);
      this.asking = undefined;
      stop();
      sizes.disconnect();
      clearInterval(timer);
      clearTimeout(this.returning);
      for (const event of returns) removeEventListener(event, look);
    };
  }

  private savePosition() {
    const { atEnd, first: seq, firstTop: top } = this.page;
    if (atEnd || !seq) positions.delete(this.conversation);
    else positions.set(this.conversation, { seq, top, head: this.state().head ?? 0, written: this.written });
  }

  /** restorePosition returns false if there is no saved position, or if the user has since written to the chat. */
  private restorePosition(): boolean {
    const saved = positions.get(this.conversation);
    if (!saved) return false;
    const { last } = this.state();
    const hasSent = last?.by === me.value && last.seq! > saved.head;
    if (hasSent || pendingMessages(this.conversation).some((m) => m.at > saved.written)) return false;
    this.moved = true;
    this.go(saved.seq, screenful(), false, () => {
      this.targetTop = saved.top;
      this.visit();
    });
    return true;
  }

  /** settle updates the window, scroll position and read state after a render or resize. */
  settle() {
    const rows = messagesInWindow(this.log(), this.window.value);
    if (rows.length > max())
      this.window.value = this.page.atEnd
        ? lastOf(rows, max() - step)
        : { from: rows[0]!.seq, to: rows[max() - 1]!.seq }; // Trim a window that has grown with new messages.
    const scrolled = this.page.scrolled();
    const target = this.page.find(this.target);
    this.page.keep(target, this.targetTop);
    if (target) this.target = 0;
    this.look(scrolled);
    this.fill();
  }

  scrolled() {
    const by = this.page.scrolled();
    if (!by) return; // This scroll event was caused by settle, not by the user.
    this.moved = true;
    this.look(by);
    const top = this.rows.find((m) => m.seq === this.page.first);
    this.scrolledTo.value = top && this.page.box.scrollTop > 0 ? { at: top.at } : undefined;
    this.fill();
  }

  /**
   * look updates the read marker from the viewport. If the list moved past unread messages without user
   * action, it schedules a scroll back to them.
   */
  private look(scrolled: number) {
    const sight = this.page.look(this.atNow(), scrolled);
    const looks = this.looks();
    const unread = this.unread();
    const { is } = (this.reader = applyViewport(
      this.reader,
      sight,
      looks,
      unread,
      messagesOf(this.log()).at(-1)?.seq ?? 0,
    ));
    this.far.value = !this.atNow() || this.page.below() > this.page.box.clientHeight / 2;
    this.past.value = is === 'visiting' && unread < (sight.first || Infinity);
    if (!looks || !sight.last || is === 'visiting') return;
    if (is !== 'ahead') markSeen(this.conversation, sight.last);
    else this.returning ||= self.setTimeout(() => this.return(), returnAfter);
  }

  private return() {
    this.returning = 0;
    if (this.reader.is === 'ahead' && this.looks() && (find(this.log(), this.unread()) || this.mayAsk()))
      this.toFresh();
  }

  private looks = () => isPageActive() && !this.isCovered() && !catchingUp.value && !this.passing();
  private isCovered = () => modalCount.value > 0 || isBehindPanel(this.page.box);

  /** passing reports whether a jump is in progress. Messages shown during a jump are not marked as read. */
  private passing = () => Boolean(this.asking) || this.shown().some((m) => m.seq === this.target);
  private mayAsk = () => connected.value && !this.failed;

  /** fill extends the window when the viewport nears either end of it. */
  private fill() {
    if (this.lost() && !this.asking && this.mayAsk()) this.regain();
    if (!this.drawn || this.passing() || this.lost()) return;
    const [log, { box }] = [this.log(), this.page];
    if (!this.rows.length && (messagesOf(log).length || this.elsewhere.value)) return this.toEnd(); // The messages were deleted, or the server was restored.
    const enough = screens * box.clientHeight;
    if (box.scrollTop < enough && this.extend('before')) return;
    if (this.page.below() >= enough || this.extend('after') || log.after) return;
    if (this.window.value.to !== Infinity) this.window.value = { ...this.window.value, to: Infinity };
  }

  /**
   * extend slides the window or fetches a page in one direction, and returns false if it can do neither.
   * The resulting render calls fill again.
   */
  private extend(way: 'before' | 'after'): boolean {
    const next = slideWindow(this.log(), this.rows, way, max());
    if (next) this.window.value = next;
    else if (this.log()[way] && this.mayAsk()) void this.load(way);
    else return false;
    return true;
  }

  private async load(way: 'before' | 'after') {
    await loadMore(this.conversation, this.elsewhere.value ? this.elsewhere : log(this.conversation), way).catch(() => {
      this.failed = true;
    });
    if (this.elsewhere.value) this.enter(this.elsewhere.value);
  }

  /** enter switches the view to a range of history, merging it into the main log if there is no gap. */
  private enter(part: Log) {
    const tail = log(this.conversation);
    const whole = mergeWithLatest(part, tail.value);
    if (whole) tail.value = whole;
    this.elsewhere.value = whole ? undefined : part;
  }

  /**
   * fetch loads the history around `seq` and calls `then`, unless a later navigation supersedes it. Errors
   * are shown only if the user initiated the fetch (`userInitiated`).
   */
  private async fetch(seq: number, userInitiated: boolean, then: (part: Log) => void) {
    const asking = (this.asking = {});
    const part = await loadAround(this.conversation, { around: seq }).catch((error: KithError) => {
      if (userInitiated && asking === this.asking) lastError.value = connected.value ? error.message : t.notLoadedWhy;
    });
    if (asking !== this.asking) return;
    this.asking = undefined;
    this.failed = !part || !messagesOf(part).length;
    this.redraw();
    if (part) then(part);
  }

  /**
   * regain refetches the visible messages after a sync dropped them from the log. If the user scrolls away
   * in the meantime, fill calls it again.
   */
  private regain() {
    const { first } = this.page;
    void this.fetch(first, false, (part) => {
      if (this.page.first !== first && !find(part, this.page.first)) return;
      this.enter(part);
      if (this.lost()) this.rows = []; // The visible messages were deleted.
    });
  }

  /**
   * go scrolls to a message, fetching it if needed, or to the next message if it was deleted. It renders
   * `neighbours` messages on each side. It calls `orElse` if there are no messages nearby.
   */
  private go(seq: number, neighbours: number, userInitiated: boolean, then: () => void, orElse?: () => void) {
    const land = () => {
      const rows = messagesOf(this.log());
      const i = Math.min(rows.length - 1, rows.filter((m) => m.seq < seq).length);
      this.asking = undefined;
      this.target = rows[i]!.seq;
      this.targetTop = undefined;
      this.scrolledTo.value = undefined;
      this.page.leave(false);
      this.window.value = between(this.log(), i - neighbours, i + neighbours);
      then();
    };
    if (find(this.log(), seq)) return land();
    void this.fetch(seq, userInitiated, (part) => {
      if (!messagesOf(part).length) return orElse?.();
      this.enter(part);
      land();
    });
  }

  /** toFresh scrolls to the first unread message. */
  private toFresh(userInitiated = false) {
    const seq = this.unread();
    if (seq === Infinity) return;
    this.drawLine();
    this.linked = false;
    this.go(seq, screenful(), userInitiated, () => {
      this.reader = { passed: Math.max(this.reader.passed, this.target - 1), is: 'reading' };
    });
  }

  /** jump scrolls to a linked message and highlights it. If the user cannot see that message, a toast says so. */
  jump(seq: number) {
    const explain = () => {
      lastError.value = t.messageNotFound;
    };
    const highlight = () => {
      this.visit();
      if (!find(this.log(), seq)) explain();
      requestAnimationFrame(() => this.page.find(seq)?.animate(flash, { duration: 1500, easing: 'ease-in' }));
    };
    this.go(seq, step, true, highlight, explain);
  }

  /** visit keeps the messages above the new position unread. */
  private visit() {
    this.reader = { ...this.reader, is: 'visiting' };
    this.linked = true;
  }

  /**
   * readElsewhere moves the unread divider after another device reads past it. If nothing remains unread
   * and the user has not scrolled, it jumps to the bottom.
   */
  readElsewhere(stays: boolean) {
    if (!this.fresh || (this.state().read ?? 0) <= Math.max(this.fresh.after, this.reader.passed)) return;
    this.drawLine();
    if (stays || this.moved || this.fresh) this.redraw();
    else this.toEnd();
  }

  /**
   * wrote scrolls to the bottom when the user sends a message, unless that would skip unread messages. `at` is
   * the time of their latest pending message.
   */
  wrote(at: number) {
    if (at > this.written && this.drawn) {
      const unread = this.unread();
      if (unread === Infinity) this.toNow();
      else if (this.atNow() && this.page.showsAtEnd(unread)) this.toEnd();
    }
    this.written = Math.max(this.written, at);
  }

  /** up scrolls back to the first unread message. */
  up() {
    this.toFresh(true);
  }

  /**
   * down scrolls to the latest message. After a link to an older message, it stops at the first unread
   * message instead.
   */
  down() {
    if (this.linked && this.page.first < (this.state().read ?? 0) && this.unread() < Infinity) this.toFresh(true);
    else this.toNow();
  }

  /** toNow scrolls to the latest message at the user's request, and treats all earlier messages as read. */
  private toNow() {
    this.reader = { passed: this.state().head ?? 0, is: 'reading' };
    this.toEnd();
  }

  private toEnd() {
    this.asking = this.elsewhere.value = undefined;
    this.target = 0;
    this.linked = false;
    this.page.leave(true);
    this.window.value = lastOf(messagesOf(this.log()), step);
  }
}
