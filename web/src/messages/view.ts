// A View is where the person is in a log. It moves the window as they scroll, leads them to messages, and says what they have read.

import { signal, type Signal } from '@preact/signals';
import { connected, type ApiError } from '../api/socket.ts';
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
} from '../store/log.ts';
import { lastError } from '../store/outbox.ts';
import { dialog, log, me } from '../store/state.ts';
import { catchingUp, type DetachedLog } from '../store/sync.ts';
import { modalCount } from '../ui/sheet.tsx';
import { t } from '../i18n/index.ts';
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

/** A chat opens with only as many messages as are seen at once, if all are short. The others follow this many ms after the first image. */
const screenful = () => Math.ceil((innerHeight - aroundThem) / shortest);
const aroundThem = 150; // The height of what stands above and below the messages, in px,
const shortest = 39; // and of a message with one line.
const othersAfter = 100;
const most = () => maxMessagesFor(screenful());
const askAgain = 2000; // ms
/** The view waits so many ms before it returns to unread messages, for the person may be on their way to another one. */
const returnAfter = 300;

/** After these the person may be looking again. Phones do not always send the first. */
const returns = ['focus', 'visibilitychange'];

/** A message that somebody was led to shines for a moment. */
const flash = { boxShadow: ['0 0 0 3px var(--accent)', '0 0 0 3px transparent'] };

export class HistoryView {
  /** far says that the newest message is out of sight, and past that the person has left unread ones above. */
  readonly far = signal(false);
  readonly past = signal(false);
  fresh?: UnreadRange;
  readonly conversation: number;
  readonly elsewhere: DetachedLog = signal(undefined);
  private readonly window: Signal<Window>;
  private readonly page = new Scroller();
  private reader: ReadState = { passed: 0, is: 'ahead' };
  private rows: Message[] = []; // Those that were shown last.
  private drawn = false; // The first image is on the screen.
  private target = 0; // The message to scroll to as soon as it is drawn.
  private asking?: object; // The one fetch whose reply is still wanted.
  private failed = false; // The last one has failed, so the view asks for nothing by itself for a while.
  private returning = 0; // Its timer.
  private linked = false; // A link has led here.
  private written = 0;
  private moved = false; // The person has scrolled.

  constructor(conversation: number) {
    this.conversation = conversation;
    this.drawLine();
    this.window = signal(lastOf(messagesOf(log(conversation).peek()), screenful()));
  }

  log = (): Log => this.elsewhere.value ?? log(this.conversation).value;
  atNow = () => !this.elsewhere.value && this.window.value.to === Infinity && !this.lost();
  private state = () => dialog(this.conversation)?.state ?? {};
  private unread = () => firstUnread(this.log(), this.state(), me.value, this.reader.passed);
  private redraw() {
    this.window.value = { ...this.window.value };
  }

  /** drawLine puts the line of new messages where the person has stopped reading. */
  private drawLine() {
    const { read = 0, unread } = this.state();
    this.fresh = unread ? { after: read, count: unread } : undefined;
  }

  /** shown returns the messages for the page. While their place in the log is lost, they stay as they were. */
  shown(): Message[] {
    const rows = messagesInWindow(this.log(), this.window.value);
    if (!connected.value) this.changeRows((part) => without(part, expired(part.rows, Date.now())));
    if (!this.lost()) this.rows = this.page.atEnd ? rows.slice(-most()) : rows.slice(0, most());
    return this.rows;
  }

  private changeRows(how: (part: Log) => Log) {
    this.rows = messagesOf(how({ ...empty, rows: this.rows }));
  }

  /** lost says that a sync has left only messages that are newer than what the person reads. */
  private lost() {
    const { atEnd, first } = this.page;
    return (
      !atEnd && !this.target && first > 0 && this.rows.some((m) => m.seq >= first && beginsAfter(this.log(), m.seq))
    );
  }

  /** begin shows the first unread message, unless a link leads to another. */
  begin(box: HTMLElement, linked: boolean) {
    this.page.box = box;
    if (!linked) this.toFresh();
    const sizes = new ResizeObserver(() => {
      if (this.page.resized()) this.settle();
    });
    sizes.observe(box);
    sizes.observe(box.firstElementChild!);
    const timer = setInterval(() => {
      if (this.failed || this.lost()) this.redraw();
      this.failed = false;
    }, askAgain);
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
      this.asking = undefined;
      stop();
      sizes.disconnect();
      clearInterval(timer);
      clearTimeout(this.returning);
      for (const event of returns) removeEventListener(event, look);
    };
  }

  /** settle follows each change of the page. */
  settle() {
    const rows = messagesInWindow(this.log(), this.window.value);
    if (rows.length > most())
      this.window.value = this.page.atEnd
        ? lastOf(rows, most() - step)
        : { from: rows[0]!.seq, to: rows[most() - 1]!.seq }; // New messages have made it too large.
    const scrolled = this.page.scrolled();
    const target = this.page.find(this.target);
    this.page.keep(target);
    if (target) this.target = 0;
    this.look(scrolled);
    this.fill();
  }

  scrolled() {
    const by = this.page.scrolled();
    if (!by) return; // It was settle that scrolled. If sizes have changed, it is called again.
    this.moved = true;
    this.look(by);
    this.fill();
  }

  /** look tells how far the person has read. If the screen has passed unread messages by itself, it goes back to them. */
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

  private looks = () => isPageActive() && !modalCount.value && !catchingUp.value && !this.passing();

  /** passing says that the view is on its way to a message. What it shows until then is not read. */
  private passing = () => Boolean(this.asking) || this.shown().some((m) => m.seq === this.target);
  private mayAsk = () => connected.value && !this.failed;

  /** fill moves the window when the person comes near its end. */
  private fill() {
    if (this.lost() && !this.asking && this.mayAsk()) this.regain();
    if (!this.drawn || this.passing() || this.lost()) return;
    const [log, { box }] = [this.log(), this.page];
    if (!this.rows.length && (messagesOf(log).length || this.elsewhere.value)) return this.toEnd(); // They are deleted, or the server has an older log now.
    const enough = screens * box.clientHeight;
    if (box.scrollTop < enough && this.extend('before')) return;
    if (this.page.below() >= enough || this.extend('after') || log.after) return;
    if (this.window.value.to !== Infinity) this.window.value = { ...this.window.value, to: Infinity };
  }

  /** extend shows or loads more on one side, and says whether there is any. Each new window draws again, and comes back to fill. */
  private extend(way: 'before' | 'after'): boolean {
    const next = slideWindow(this.log(), this.rows, way, most());
    if (next) this.window.value = next;
    else if (this.log()[way] && this.mayAsk()) void this.load(way);
    else return false;
    return true;
  }

  private async load(way: 'before' | 'after') {
    await loadMore(
      this.conversation,
      this.elsewhere.value ? (this.elsewhere as Signal<Log>) : log(this.conversation),
      way,
    ).catch(() => {
      this.failed = true;
    });
    if (this.elsewhere.value) this.enter(this.elsewhere.value);
  }

  /** enter shows a part of the log. If it touches the newest part, both are one. */
  private enter(part: Log) {
    const tail = log(this.conversation);
    const whole = mergeWithLatest(part, tail.value);
    if (whole) tail.value = whole;
    this.elsewhere.value = whole ? undefined : part;
  }

  /** fetch gets the part around a message, unless the view has gone elsewhere by then. If the person has asked for it, they are told of a refusal. */
  private async fetch(seq: number, asked: boolean, then: (part: Log) => void) {
    const asking = (this.asking = {});
    const part = await loadAround(this.conversation, { around: seq }).catch((no: ApiError) => {
      if (asked && asking === this.asking) lastError.value = connected.value ? no.message : t.notLoadedWhy;
    });
    if (asking !== this.asking) return;
    this.asking = undefined;
    this.failed = !part || !messagesOf(part).length;
    this.redraw();
    if (part) then(part);
  }

  /** regain asks for what the person reads. If they scroll away from it meanwhile, fill asks again. */
  private regain() {
    const { first } = this.page;
    void this.fetch(first, false, (part) => {
      if (this.page.first !== first && !find(part, this.page.first)) return;
      this.enter(part);
      if (this.lost()) this.rows = []; // They are deleted.
    });
  }

  /** go leads to a message, wherever it is; if it is gone, to the next one. The page gets so many neighbours on each side. */
  private go(seq: number, neighbours: number, asked: boolean, then: () => void) {
    const land = () => {
      const rows = messagesOf(this.log());
      const i = Math.min(rows.length - 1, rows.filter((m) => m.seq < seq).length);
      this.asking = undefined;
      this.target = rows[i]!.seq;
      this.page.leave(false);
      this.window.value = between(this.log(), i - neighbours, i + neighbours);
      then();
    };
    if (find(this.log(), seq)) return land();
    void this.fetch(seq, asked, (part) => {
      if (!messagesOf(part).length) return;
      this.enter(part);
      land();
    });
  }

  /** toFresh leads to where the person has stopped reading. */
  private toFresh(asked = false) {
    const seq = this.unread();
    if (seq === Infinity) return;
    this.drawLine();
    this.linked = false;
    this.go(seq, screenful(), asked, () => {
      this.reader = { passed: Math.max(this.reader.passed, this.target - 1), is: 'reading' };
    });
  }

  /** jump follows a link to a message. */
  jump(seq: number) {
    this.go(seq, step, true, () => {
      this.reader = { ...this.reader, is: 'visiting' };
      this.linked = true;
      requestAnimationFrame(() => this.page.find(seq)?.animate(flash, { duration: 1500, easing: 'ease-in' }));
    });
  }

  /** readElsewhere moves the line of new messages when another device has read past it. If nothing is left, who has not scrolled goes to the end. */
  readElsewhere(stays: boolean) {
    if (!this.fresh || (this.state().read ?? 0) <= Math.max(this.fresh.after, this.reader.passed)) return;
    this.drawLine();
    if (stays || this.moved || this.fresh) this.redraw();
    else this.toEnd();
  }

  /** wrote follows the person to what they have just written, at some time. */
  wrote(at: number) {
    if (at > this.written && this.drawn) this.toNow();
    this.written = Math.max(this.written, at);
  }

  /** up goes to the first unread message, from beyond it. */
  up() {
    this.toFresh(true);
  }

  /** down goes to the newest message. From an old one to which a link has led, it first stops at those that are unread. */
  down() {
    if (this.linked && this.page.first < (this.state().read ?? 0) && this.unread() < Infinity) this.toFresh(true);
    else this.toNow();
  }

  /** toNow goes to the newest message, because the person wants that: all before it counts as read. */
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
