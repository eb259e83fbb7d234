// The answers that are growing in the open chat. Their pieces are signals, which may be lost, so the server is asked whenever
// something may be missing. Nothing of them is kept on the device.

import { useEffect } from 'preact/hooks';
import { call, connected } from '../api/socket.ts';
import { perConversation } from '../store/per-conversation.ts';
import { lastError } from '../store/outbox.ts';
import { onEvent, scheduleSync, type SyncEvent } from '../store/sync.ts';
import { hasGap, applyChunk, type PartialAnswer } from './chunks.ts';

export const streamingAnswers = perConversation<readonly PartialAnswer[]>([]);

/** After so many ms without a piece the server is asked: the last ones may have been lost. */
const quiet = 3000;

/** An answer that has ended unheard stays for so many ms, until its message has come. */
const lingers = 1500;

/** useStreamingAnswers follows the answers of a conversation while a screen is open. */
export function useStreamingAnswers(conversation: number): readonly PartialAnswer[] {
  useEffect(() => new AnswerTracker(conversation).begin(), [conversation]);
  return streamingAnswers(conversation).value;
}

/** stop ends an answer. It does not wait in the outbox: by then there would be nothing to stop. */
export const stop = (conversation_id: number, question: number) =>
  void call('Assistants.Stop', { conversation_id, question }).catch((no: Error) => {
    lastError.value = no.message;
  });

/** AnswerTracker has one question on its way at a time. */
class AnswerTracker {
  private readonly conversation: number;
  private readonly ended = new Set<number>(); // A reply can be older than the event that ends its answer.
  private heard = 0; // When the last piece came, by this device's clock.
  private asking = false;
  private again = false;
  private gone = false;

  constructor(conversation: number) {
    this.conversation = conversation;
  }

  begin() {
    const deaf = onEvent((event) => this.hear(event));
    const timer = setInterval(() => {
      if (this.all().length && Date.now() - this.heard > quiet) void this.ask();
    }, quiet);
    void this.ask();
    return () => {
      this.set([]);
      this.gone = true;
      deaf();
      clearInterval(timer);
    };
  }

  private hear(event: SyncEvent) {
    if (event.type === 'Connected') return void this.ask();
    if (event.conversation !== this.conversation) return;
    if (event.type === 'AnswerEnded') this.end(event.body.question!);
    if (event.type === 'AnswerPending') this.change(event.body.question!, (a) => a, event.body.assistant);
    if (event.type !== 'AnswerChunk' || this.ended.has(event.body.question!)) return;
    this.heard = Date.now();
    const now = this.change(event.body.question!, (a) => applyChunk(a, event.body));
    if (!now || hasGap(now)) void this.ask();
  }

  private async ask() {
    this.again = true;
    if (this.asking) return;
    this.asking = true;
    try {
      while (this.again && connected.value && !this.gone) {
        this.again = false;
        await this.list();
        for (const { question } of this.all()) await this.fill(question);
      }
    } catch {
      /* The next piece, silence or connection asks again. */
    } finally {
      this.asking = false;
    }
  }

  private async list() {
    const before = this.all();
    const { answers = [] } = await call('Assistants.OpenAnswers', { conversation_id: this.conversation });
    for (const { question = 0, assistant, asker, attempt, length } of answers)
      this.change(question, (a) => applyChunk({ ...a, asker }, { attempt, offset: length }), assistant);
    for (const { question } of before.filter(
      (a) => !this.ended.has(a.question) && !answers.some((b) => b.question === a.question),
    )) {
      scheduleSync();
      setTimeout(() => this.end(question), lingers);
    }
  }

  /** fill asks for what is missing of a text, for as long as that helps. */
  private async fill(question: number) {
    for (let now = this.find(question); now && hasGap(now); ) {
      const had = now.text.length;
      const piece = await call('Assistants.Text', { conversation_id: this.conversation, seq: question, offset: had });
      now = this.change(question, (a) => applyChunk(a, piece));
      if (now?.text.length === had) return;
    }
  }

  /** change returns the answer as it is then. With an assistant, one that is not known yet is added. */
  private change(
    question: number,
    how: (answer: PartialAnswer) => PartialAnswer,
    assistant?: string,
  ): PartialAnswer | undefined {
    const old =
      this.find(question) ??
      (assistant && !this.ended.has(question) && { question, assistant, attempt: 0, text: '', length: 0 });
    if (old) this.set([...this.all().filter((a) => a !== old), how(old)].sort((a, b) => a.question - b.question));
    return this.find(question);
  }

  private end(question: number) {
    this.ended.add(question);
    this.set(this.all().filter((a) => a.question !== question));
  }

  private all = () => streamingAnswers(this.conversation).peek();
  private find = (question: number) => this.all().find((a) => a.question === question);
  private set(answers: readonly PartialAnswer[]) {
    if (!this.gone) streamingAnswers(this.conversation).value = answers;
  }
}
