// The results of an inline query.

import { useSignal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import { httpCall } from '../../api/http.ts';
import type { BotInfo, InlineQueryResponse, InlineResult } from '@kith/sdk/types';
import { takeReply } from '../../messaging/files/send.ts';
import { t } from '../../i18n/index.ts';
import { draftIn, saveDraft, setDraft } from '../../store/drafts.ts';
import { navigate, toChat } from '../../route.ts';
import { lastSeq } from '@kith/sdk/log';
import { enqueue, lastError } from '../../store/outbox.ts';
import { log } from '../../store/state.ts';
import { composerField, rovingTabIndex } from '../../ui/keyboard.ts';
import { strings } from './strings.ts';
import { Thumbnail } from './thumbnail.tsx';
import { mayMessage } from '../../store/directs.ts';

/** How long a query must stay unchanged before it is sent, in ms. */
const debounceMs = 300;
/** How long the server may take to download a result's file, in ms. */
const prepareTimeoutMs = 90_000;

const isImage = (r: InlineResult) => ['photo', 'gif', 'mpeg4_gif', 'sticker'].includes(r.type!);

export function Results({ conversation, bot, query }: { conversation: number; bot: BotInfo; query: string }) {
  const { answer, loading, error, load } = useAnswer(conversation, bot.bot_id!, query);
  const { results = [], next_offset, button_text, start_parameter } = answer;
  const sending = useSignal(false);
  const list = useArrowFocus();
  const choose = async (result: InlineResult) => {
    if (sending.value || loading) return;
    sending.value = true;
    await send(conversation, result).catch(showError);
    sending.value = false;
  };
  const grid = results.every(isImage);
  return (
    <div class="inline-panel" aria-busy={loading || sending.value}>
      {button_text && mayMessage(bot.bot_id!) && (
        <button type="button" class="button little" onClick={() => start(bot, start_parameter!).catch(showError)}>
          {button_text}
        </button>
      )}
      {results.length > 0 && (
        <ul
          ref={list}
          class={grid ? 'inline-grid' : 'inline-list'}
          aria-label={strings.resultsFrom(bot.username!)}
          {...rovingTabIndex}
        >
          {results.map((r, i) => (
            <li key={r.token}>
              <button type="button" data-item tabIndex={-1} onClick={() => choose(r)}>
                <Thumbnail result={r} />
                <span class={grid ? 'sr' : 'grow'} dir="auto">
                  <b class="truncate">{r.title ?? strings.result(i + 1)}</b>
                  <span class="small soft truncate">{r.description}</span>
                </span>
              </button>
            </li>
          ))}
        </ul>
      )}
      <p class="small soft" role="status">
        {error ?? (results.length ? null : loading ? strings.searching : strings.noResults)}
      </p>
      {(next_offset || error) && (
        <button type="button" class="button little" disabled={loading} onClick={() => load(next_offset)}>
          {error ? t.tryAgain : strings.showMore}
        </button>
      )}
    </div>
  );
}

/** useAnswer sends a query after a pause in typing. Calling `load` with an offset appends the next page. */
function useAnswer(conversation_id: number, bot_id: string, query: string) {
  const state = useSignal<{ answer: InlineQueryResponse; loading?: boolean; error?: string }>({
    answer: {},
    loading: true,
  });
  const version = useRef(0); // Changes with the query, so that stale replies are ignored.
  const load = async (offset?: string) => {
    const started = version.current;
    const earlier = offset ? state.value.answer : {};
    state.value = { answer: state.value.answer, loading: true };
    const next = await httpCall('Inline.Query', { conversation_id, bot_id, query, offset }).then(
      (page) => ({ answer: { ...page, results: [...(earlier.results ?? []), ...(page.results ?? [])] } }),
      (error: Error) => ({ answer: earlier, error: error.message }),
    );
    if (started === version.current) state.value = next;
  };
  useEffect(() => {
    version.current++;
    state.value = { answer: state.value.answer, loading: true };
    const timer = setTimeout(() => load(), debounceMs);
    return () => clearTimeout(timer);
  }, [query]);
  return { ...state.value, load };
}

/** useArrowFocus returns a ref for a list that the up and down keys in the composer move the focus to. */
function useArrowFocus() {
  const list = useRef<HTMLUListElement>(null);
  useEffect(() => {
    const field = composerField();
    const onKeyDown = (e: KeyboardEvent) => {
      if (!list.current || e.defaultPrevented || e.altKey || !['ArrowUp', 'ArrowDown'].includes(e.key)) return;
      e.preventDefault();
      list.current.querySelector('button')!.focus();
    };
    field?.addEventListener('keydown', onKeyDown);
    return () => field?.removeEventListener('keydown', onKeyDown);
  }, []);
  return list;
}

/** send sends a result. It clears the composer, unless the user has typed in the meantime. */
async function send(conversation_id: number, { token }: InlineResult) {
  const { text } = draftIn(conversation_id);
  const message = await httpCall('Inline.Prepare', { token }, prepareTimeoutMs);
  void enqueue(
    'Messages.Send',
    { conversation_id, ...message, reply: takeReply(conversation_id) },
    { afterSeq: lastSeq(log(conversation_id).value) ?? 0 },
  );
  if (draftIn(conversation_id).text !== text) return;
  setDraft(conversation_id, { text: '', entities: [] });
  saveDraft(conversation_id);
  composerField()?.focus();
}

/** start opens the direct chat with a bot, and sends /start with a parameter. */
async function start(bot: BotInfo, parameter: string) {
  const { conversation_id = 0 } = await enqueue('Directs.Open', { user_id: bot.bot_id! });
  void enqueue('Messages.Send', { conversation_id, content: { text: { text: `/start ${parameter}` } } });
  navigate(toChat(conversation_id));
}

function showError(error: Error) {
  lastError.value = error.message;
}
