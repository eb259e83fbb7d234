// The messages of a conversation. The page holds a part of them; while the person scrolls,
// the part moves, and what they look at stays where it is.

import { signal, useSignal, type Signal } from '@preact/signals';
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks';
import { open } from '../api/link.ts';
import { paced } from '../api/pace.ts';
import type { Content } from '../api/types.gen.ts';
import type { Dialog } from '../store/dialog.ts';
import { beginsAfter, overdue, type Log, type Message } from '../store/log.ts';
import { refusal, type Sending } from '../store/outbox.ts';
import { saidIn } from '../store/said.ts';
import { dialog, log, me } from '../store/state.ts';
import { catchingUp, visit, type Old } from '../store/sync.ts';
import { Answers } from '../assistant/own.tsx';
import { refOf } from '../files/content.ts';
import { aside } from '../look/arrows.ts';
import { Icon } from '../look/icons.tsx';
import { route } from '../route.ts';
import { number, t } from '../text/index.ts';
import { askReactions } from './reactions.tsx';
import { around, grow, meet, messagesOf } from './paging.ts';
import { looking, seen } from './reading.ts';
import { Turns, type Fresh } from './turns.tsx';

/** The page holds at most this many messages, and gets more, step by step, when less than two screens are left. */
const most = () => Math.max(240, step + (2 * screens + 3) * opening()); // With fewer, a tall screen would want more at both ends for ever.
const step = 60;
/** A chat opens with only as many messages as are seen at once, if all are short. The others follow this many ms after the first picture. */
const opening = () => Math.ceil((innerHeight - aroundThem) / shortest);
const aroundThem = 150; // The height of what stands above and below the messages, in px,
const shortest = 39;    // and of a message with one line.
const othersAfter = 100;
const screens = 2;
const askAgain = 2000; // ms
/** Who is less than so many px above the end follows new messages. */
const nearEnd = 40;

/** After these the person may be looking again. Phones do not always send the first. */
const looks = ['focus', 'visibilitychange'];

/** A message that somebody was led to shines for a moment. */
const flash = { boxShadow: ['0 0 0 3px var(--accent)', '0 0 0 3px transparent'] };

interface Window { from: number; to: number } // seqs; Infinity: up to now

export function History({ dialog: d, seq }: { dialog: Dialog; seq?: number }) {
  const conversation = d.conversation_id!;
  const box = useRef<HTMLDivElement>(null);
  const view = useView(conversation, freshIn(d));
  useEffect(() => visit(conversation, view.elsewhere), [view, d.info?.large]);
  useLayoutEffect(() => view.begin(box.current!), [view]);
  useEffect(() => { if (seq) view.jump(seq); }, [view, seq, route.value]);
  useEffect(() => view.readElsewhere(d, Boolean(seq)), [view, d.state?.read]);
  const rows = view.shown();
  const unsent = view.atNow() ? onTheWay(conversation, view.log()) : [];
  const written = saidIn(conversation).at(-1)?.at ?? 0;
  useEffect(() => view.wrote(written), [view, written]);
  useLayoutEffect(() => view.settle());
  const online = open.value;
  void catchingUp.value; // The view settles when that begins and ends.
  useEffect(() => { if (online) paced(() => askReactions(conversation, rows.map((m) => m.seq)), view); });
  return (
    <div class="history">
      <div class="scroll" tabIndex={0} role="log" aria-label={t.messages} ref={box} onScroll={() => view.scrolled()} onKeyDown={walk}>
        <ol class="log">
          <Turns dialog={d} rows={rows} unsent={unsent} fresh={view.fresh} />
          {view.atNow() && <Answers dialog={d} rows={rows} />}
        </ol>
      </div>
      {view.far.value && (
        <button class="icon down" aria-label={d.state?.unread ? t.newMessages(d.state.unread) : t.toNewest} onClick={() => view.toNow()}>
          <Icon name="down" />{Boolean(d.state?.unread) && <span class="badge">{number(d.state!.unread!)}</span>}
        </button>
      )}
    </div>
  );
}

/** walk goes from message to message by the arrow keys. */
function walk(event: KeyboardEvent) {
  if (aside(event) || event.altKey || (event.key !== 'ArrowUp' && event.key !== 'ArrowDown')) return;
  const items = [...(event.currentTarget as HTMLElement).querySelectorAll<HTMLElement>('[data-item]')];
  const now = items.indexOf(document.activeElement!.closest<HTMLElement>('[data-item]')!);
  const { bottom } = (event.currentTarget as HTMLElement).getBoundingClientRect();
  const next = now < 0 ? items.findLast((el) => el.getBoundingClientRect().top < bottom) : items[now + (event.key === 'ArrowUp' ? -1 : 1)];
  next?.focus({ preventScroll: true });
  next?.scrollIntoView({ block: 'nearest' });
  event.preventDefault();
}

/** onTheWay are the messages that the log does not have yet. After a lost connection one may be there before its answer. */
function onTheWay(conversation: number, log: Log): Sending<'Messages.Send'>[] {
  const what = (content?: Content) => content?.text?.text ?? refOf(content);
  const said = (s: Sending<'Messages.Send'>) => messagesOf(log).some((m) => m.by === me.value && m.seq > (s.since ?? Infinity) && what(m.body.content) === what(s.request.content));
  return saidIn(conversation).filter((s) => s.refused || !said(s));
}

const freshIn = (d?: Dialog): Fresh | undefined => (d?.state?.unread ? { after: d.state.read ?? 0, count: d.state.unread } : undefined);

function useView(conversation: number, fresh?: Fresh): View {
  const view = useSignal<View | undefined>(undefined);
  if (view.peek()?.conversation !== conversation) view.value = new View(conversation, fresh);
  return view.peek()!;
}

/** A View is where the person is in a log. */
class View {
  /** far says that the newest message is out of sight. */
  readonly far = signal(false);
  fresh?: Fresh;
  readonly conversation: number;
  readonly elsewhere: Old = signal(undefined);
  private readonly window: Signal<Window>;
  private box?: HTMLElement;
  private drawn = false; // The first picture is on the screen.
  private atEnd = true;
  private target?: number;
  private jumps = 0; // How many wait for their messages.
  private lastJump = 0; // Its number. Earlier ones are given up.
  private away?: number; // The person does not see what comes. Messages after this seq may have passed the screen.
  private lacksFresh = false; // The first unread messages have not come yet, so nothing counts as read.
  private unchecked = false; // The old part may have what was deleted, so it is joined with nothing.
  private rows: Message[] = []; // Those that were shown last.
  private written = 0;
  private read = 0; // The last message that was seen here.
  private moved = false; // The person has scrolled.
  private anchor?: { seq: number; top: number }; // top: within everything that can be scrolled
  private noted = { top: -1, height: 0, sight: 0 }; // How things were when the anchor was chosen.

  constructor(conversation: number, fresh?: Fresh) {
    this.conversation = conversation;
    this.fresh = fresh;
    this.window = signal({ from: messagesOf(log(conversation).peek()).at(-opening())?.seq ?? 0, to: Infinity });
  }

  log = (): Log => this.elsewhere.value ?? log(this.conversation).value;
  atNow = () => !this.elsewhere.value && this.window.value.to === Infinity;

  shown(): Message[] {
    const rows = this.inWindow();
    if (!this.lost()) this.rows = this.atEnd ? rows.slice(-most()) : rows.slice(0, most());
    return this.rows;
  }

  /** lost says that a sync has left only messages that are newer than what the person reads. */
  private lost() {
    if (this.atEnd || this.target || !this.anchor || !beginsAfter(this.log(), this.anchor.seq)) return false;
    if (!open.value) this.rows = this.rows.filter((m) => !overdue(m, Date.now())); // These have gone for another reason.
    return this.rows.some((m) => m.seq >= this.anchor!.seq && beginsAfter(this.log(), m.seq));
  }

  /** regain asks for what the person reads. Without a reply, what is on the screen becomes an old part. */
  private regain() {
    void this.fetch(this.anchor?.seq ?? this.rows[0]?.seq ?? 1, (part) => {
      if (part && this.lost()) this.anchor = undefined;
      if (part || !this.lost()) return;
      this.elsewhere.value = { rows: this.rows, before: true, after: true };
      this.unchecked = true;
    });
  }

  /** retry asks again for what could not be fetched. */
  private retry() {
    if (this.jumps) return;
    if (this.lacksFresh) this.toFresh();
    else if (this.unchecked) this.regain();
  }

  private inWindow(): Message[] {
    const { from, to } = this.window.value;
    return messagesOf(this.log()).filter((m) => m.seq >= from && m.seq <= to);
  }

  /** trim cuts a window that new messages have made larger than what is shown. */
  private trim() {
    const rows = this.inWindow();
    if (rows.length > most()) this.window.value = this.atEnd ? { from: rows.at(step - most())!.seq, to: Infinity } : { from: rows[0]!.seq, to: rows[most() - 1]!.seq };
  }

  begin(box: HTMLElement) {
    this.box = box;
    this.toFresh();
    const sizes = new ResizeObserver(() => { if (box.scrollHeight !== this.noted.height || box.clientHeight !== this.noted.sight) this.settle(); });
    sizes.observe(box);
    sizes.observe(box.firstElementChild!);
    const timer = setInterval(() => this.retry(), askAgain);
    const look = () => this.note();
    for (const event of looks) addEventListener(event, look);
    requestAnimationFrame(() => setTimeout(() => { this.drawn = true; if (this.box) this.fill(); }, othersAfter));
    return () => { this.box = undefined; sizes.disconnect(); clearInterval(timer); for (const event of looks) removeEventListener(event, look); };
  }

  /** readElsewhere moves the line of new messages when another device has read past it. If nothing is left, who has not scrolled goes to the end. */
  readElsewhere(d: Dialog, stays: boolean) {
    if (!this.fresh || (d.state?.read ?? 0) <= Math.max(this.fresh.after, this.read)) return;
    this.fresh = freshIn(d);
    this.lacksFresh &&= Boolean(this.fresh);
    if (stays || this.moved || this.fresh) this.window.value = { ...this.window.value };
    else this.toNow();
  }

  /** toFresh begins where the person stopped reading. */
  private toFresh() {
    if (!this.fresh) return;
    const { after: read, count } = this.fresh;
    const all = messagesOf(this.log());
    const rows = all.filter((m) => m.seq > read && m.by !== me.value);
    this.lacksFresh = rows.length < count && this.log().before;
    if (this.lacksFresh) return this.jump(read + 1);
    if (!rows[0]) return;
    const i = all.indexOf(rows[0]);
    this.target = rows[0].seq;
    this.show(all, Math.max(0, i - Math.ceil(opening() / 2)), i + opening());
  }

  /** settle puts what the person looked at back to where it was. */
  settle() {
    const { box } = this;
    if (!box) return;
    this.trim();
    const target = this.target && this.find(this.target);
    const anchor = this.anchor && this.find(this.anchor.seq);
    if (this.hasLeftEnd()) this.atEnd = false;
    if (target) {
      this.atEnd = false;
      box.scrollTop += target.getBoundingClientRect().top - box.getBoundingClientRect().top - box.clientHeight / 4;
      this.target = undefined;
    } else if (this.atEnd) box.scrollTop = box.scrollHeight;
    else if (anchor) {
      const moved = anchor.getBoundingClientRect().top + box.scrollTop - this.anchor!.top;
      const pushed = box.scrollHeight < this.noted.height && this.below() < 1; // The browser has scrolled, because the rest is gone.
      if (moved) box.scrollTop = (pushed ? this.noted.top : box.scrollTop) + moved;
    }
    this.note();
    this.fill();
  }

  /**
   * hasLeftEnd says that the person has scrolled up since the last note: the browser tells of that only with its next frame.
   * It also scrolls up by itself, when the messages shrink or their box grows. That leaves no gap by the old or by the new sizes.
   */
  private hasLeftEnd(): boolean {
    const { scrollTop, scrollHeight, clientHeight } = this.box!;
    const { top, height, sight } = this.noted;
    return scrollTop < top && Math.min(height, scrollHeight) - scrollTop - Math.max(sight, clientHeight) >= nearEnd;
  }

  scrolled() {
    if (!this.box || this.box.scrollTop === this.noted.top) return; // It was settle that scrolled. If sizes have changed, it is called again.
    this.moved = true;
    this.note();
    this.fill();
  }

  /** note remembers the first message in sight, and tells how far the person has read. */
  private note() {
    const { top, bottom } = this.box!.getBoundingClientRect();
    let last = 0;
    this.anchor = undefined;
    for (const el of this.box!.querySelectorAll<HTMLElement>('[data-seq]')) {
      const r = el.getBoundingClientRect();
      if (r.bottom <= top) continue;
      if (r.top >= bottom) break;
      last = Number(el.dataset.seq);
      this.anchor ??= { seq: last, top: r.top + this.box!.scrollTop };
    }
    this.atEnd = this.below() < nearEnd && this.atNow();
    this.far.value = this.below() > this.box!.clientHeight / 2 || !this.atNow();
    this.noted = { top: this.box!.scrollTop, height: this.box!.scrollHeight, sight: this.box!.clientHeight };
    if (this.passing() || this.lacksFresh) return;
    if (catchingUp.value || !looking()) this.away = this.atEnd ? Math.min(this.away ?? 0, last) : this.away ?? Infinity;
    else if (!this.returns() && last) {
      this.read = Math.max(this.read, last);
      seen(this.conversation, last);
    }
  }

  /** returns leads somebody who was away back to what has passed the screen meanwhile, and says whether it does. */
  private returns(): boolean {
    const fresh = (this.away ?? Infinity) < (this.anchor?.seq ?? Infinity) && this.atEnd && freshIn(dialog(this.conversation));
    this.away = undefined;
    if (!fresh || fresh.count <= this.rows.filter((m) => m.seq >= (this.anchor?.seq ?? 0)).length) return false;
    this.fresh = fresh;
    this.toFresh();
    return this.passing();
  }

  /** passing says that the view is on its way to a message. What it shows until then is not read. */
  private passing = () => this.jumps > 0 || this.shown().some((m) => m.seq === this.target);

  private below = () => this.box!.scrollHeight - this.box!.scrollTop - this.box!.clientHeight;
  private find = (seq: number) => this.box?.querySelector<HTMLElement>(`[data-seq="${seq}"]`);

  /** fill moves the part that is on the page when the person comes near its end. */
  private fill() {
    if (this.lost() && !this.jumps) this.regain();
    if (!this.drawn || this.passing()) return;
    const rows = messagesOf(this.log());
    const shown = this.shown();
    if ((rows.length || this.elsewhere.value) && !shown.length) { // They are deleted, or the server has an older log now.
      this.away = 0; // What is unread after them stays so.
      return this.toNow();
    }
    const enough = screens * this.box!.clientHeight;
    const first = rows.indexOf(shown[0]!);
    const last = rows.indexOf(shown.at(-1)!);
    if (this.box!.scrollTop < enough && (first > 0 || (this.log().before && open.value))) {
      if (first > 0) this.show(rows, Math.max(0, first - step), Math.min(last, Math.max(0, first - step) + most() - 1));
      else void this.more('before');
    } else if (this.below() < enough && !this.atNow()) {
      if (last < rows.length - 1) this.show(rows, Math.max(first, last + step - most() + 1), last + step);
      else if (this.log().after) void this.more('after');
      else if (this.window.value.to !== Infinity) this.window.value = { ...this.window.value, to: Infinity }; // Each new window draws again, and comes back here.
    }
  }

  private show(rows: Message[], first: number, last: number) {
    const to = last >= rows.length - 1 && !this.log().after ? Infinity : rows[Math.min(last, rows.length - 1)]!.seq;
    this.window.value = { from: rows[first]?.seq ?? 0, to };
  }

  private async more(way: 'before' | 'after') {
    if (this.unchecked) return;
    await grow(this.conversation, this.elsewhere.value ? (this.elsewhere as Signal<Log>) : log(this.conversation), way);
    if (this.elsewhere.value) this.enter(this.elsewhere.value);
  }

  /** enter shows a part of the log. If it touches the newest part, both are one. */
  private enter(part: Log) {
    const tail = log(this.conversation);
    const whole = meet(part, tail.value);
    if (whole) tail.value = whole;
    this.elsewhere.value = whole ? undefined : part;
  }

  /** fetch enters the part around a message. Nothing is drawn between that and `then`, when the window does not fit the part yet. */
  private async fetch(seq: number, then: (part?: Log) => void) {
    const jump = this.lastJump;
    this.jumps++;
    const part = await around(this.conversation, { around: seq }).catch(() => undefined);
    this.jumps--;
    this.window.value = { ...this.window.value }; // It settles in any case.
    if (jump !== this.lastJump) return;
    if (part && this.unchecked) [this.elsewhere.value, this.unchecked] = [undefined, false];
    if (part?.rows.length) this.enter(part);
    then(part);
  }

  /** jump goes to a message, wherever it is; if it is gone, to the next one. */
  jump(seq: number) {
    this.lastJump++;
    if (messagesOf(this.log()).some((m) => m.seq === seq)) this.land(seq);
    else {
      void this.fetch(seq, (part) => {
        if (part?.rows.length) this.land(seq);
        else if (part) this.lacksFresh = false;
        else if (!open.value && !this.lacksFresh) refusal.value = t.notLoadedWhy;
      });
    }
  }

  private land(seq: number) {
    this.anchor = undefined;
    this.away = Infinity;
    this.lacksFresh = false;
    const rows = messagesOf(this.log());
    const i = Math.min(rows.length - 1, rows.filter((m) => m.seq < seq).length);
    this.atEnd = false;
    this.target = rows[i]?.seq;
    this.show(rows, Math.max(0, i - step), i + step);
    if (rows[i]?.seq === seq) requestAnimationFrame(() => this.find(seq)?.animate(flash, { duration: 1500, easing: 'ease-in' }));
  }

  /** wrote follows the person to what they have just written, at some time. */
  wrote(at: number) {
    if (at > this.written && this.drawn) this.toNow();
    this.written = Math.max(this.written, at);
  }

  /** toNow goes to the newest message. */
  toNow() {
    this.lastJump++;
    this.lacksFresh = this.unchecked = false;
    this.elsewhere.value = undefined;
    this.atEnd = true;
    this.anchor = this.target = undefined;
    this.noted.top = -1; // Scrolling that came before this no longer counts.
    this.window.value = { from: messagesOf(this.log()).at(-step)?.seq ?? 0, to: Infinity };
    this.settle();
  }
}
