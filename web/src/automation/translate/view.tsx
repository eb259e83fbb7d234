// Renders translations and transcripts below messages, and the banner of an auto-translated chat.

import { signal, useSignal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import { call, connected, type KithError } from '../../api/socket.ts';
import type { Content } from '@kith/sdk/types';
import { captionOf } from '../../store/message-content.ts';
import { Icon } from '../../ui/icons.tsx';
import { t } from '../../i18n/index.ts';
import { toggle } from './consent.tsx';
import { endedCount, fetchResult, results, startedCount } from './requests.ts';
import { requestKey, targetLanguage } from './state.ts';
import './translate.css';
import { strings } from './strings.ts';
import { languageName } from '../../i18n/language-name.ts';
import { labels } from './labels.ts';
import { SlowHint } from '../../ui/slow-hint.tsx';

export { toggle };

/**
 * The error that paused automatic translation. It is shown once in the banner instead of under each
 * message.
 */
const stopped = signal('');

interface Props {
  conversation: number;
  seq: number;
  content: Content;
  chosen: boolean; // True if requested for this message. Chat-wide translation hides progress and errors.
  audio?: boolean; // Shows the transcript instead of a translation.
}

export function MessageTranslation({ conversation, seq, content, chosen, audio }: Props) {
  const to = audio ? '' : targetLanguage.value;
  const has = audio ? chosen : Boolean(to && (content.text?.text ?? captionOf(content)));
  const box = useRef<HTMLDivElement>(null);
  const failed = useSignal<KithError | undefined>(undefined);
  const turn = useSignal(0); // Incremented to rerender or retry.
  const source = (audio && (content.voice ?? content.video)) || content;
  const known = results.get(source);
  const result = known?.into === to ? known : undefined;
  const paused = !chosen && (Boolean(stopped.value) || !connected.value);
  void turn.value;
  useEffect(() => {
    if (!has || result || paused) return;
    let [here, seen, busy] = [true, false, false];
    const request = new AbortController();
    const wanted = () => here && (seen || chosen);
    const ask = async () => {
      busy = true;
      try {
        const got = await fetchResult({ conversation_id: conversation, seq }, to, !chosen, wanted, request.signal);
        busy = false;
        if (got && here) {
          results.set(source, { ...got, into: to });
          busy = true;
          turn.value++;
        }
      } catch (error) {
        const no = error as KithError;
        if (here && chosen) failed.value = no;
        else if (
          here &&
          (no.retryable ||
            no.reason === 'premium_required' ||
            (no.code === 'denied' && !(await agreed())) ||
            (no.code === 'too_large' && !isLong(content)))
        )
          stopped.value = no.message;
      }
    };
    failed.value = undefined;
    const sight = new IntersectionObserver((changes) => {
      seen = changes.at(-1)!.isIntersecting;
      if (wanted() && !busy) void ask();
    });
    sight.observe(box.current!.parentElement!);
    return () => {
      here = false;
      request.abort();
      sight.disconnect();
    };
  }, [content, to, chosen, paused, turn.value]);

  if (!has || (!chosen && !result?.text)) return <div ref={box} hidden />;
  const words = audio ? strings.voice : strings.text;
  return (
    <div ref={box} class="translated" role={chosen ? 'status' : undefined}>
      {result?.text ? (
        <p dir="auto" lang={to || undefined}>
          {result.text}
        </p>
      ) : result ? (
        <p class="soft">{words.empty}</p>
      ) : failed.value ? (
        <p class="soft refused">
          {failed.value.message}{' '}
          {failed.value.retryable && (
            <button
              onClick={() => {
                turn.value++;
              }}
            >
              {t.tryAgain}
            </button>
          )}
        </p>
      ) : (
        <p class="soft">
          <span class="dots">
            <i />
            <i />
            <i />
          </span>{' '}
          {words.working}{' '}
          <button onClick={() => void toggle(requestKey({ conversation_id: conversation }, seq, audio))}>
            {t.cancel}
          </button>
          <SlowHint />
        </p>
      )}
      {(result ?? failed.value) &&
        (to ? (
          <button
            class="translation-label"
            tabIndex={chosen ? 0 : -1}
            aria-haspopup="dialog"
            onClick={() => void toggle(`${conversation}/${seq}`, false, true)}
          >
            <Icon name="globe" small />
            {result?.text ? strings.made(result.from && languageName(result.from), languageName(to)) : languageName(to)}
          </button>
        ) : (
          result?.text && (
            <span class="translation-label">
              <Icon name="mic" small />
              {strings.heard}
            </span>
          )
        ))}
    </div>
  );
}

/**
 * agreed reports whether translation consent is still given. If so, a `denied` error means only that one
 * message's author disallows translation.
 */
const agreed = () =>
  call('Consents.List', {}).then(
    ({ consents }) => consents?.some((c) => c.purpose === 'translation' && c.given),
    () => true,
  );

/** isLong reports whether a text exceeds the server's translation limit of 5,000 characters. */
const isLong = (content: Content) => [...(content.text?.text ?? '')].length > 5000;

export function TranslationBanner({ conversation }: { conversation: number }) {
  useEffect(() => {
    stopped.value = '';
  }, [conversation, targetLanguage.value, connected.value]);
  return (
    <p class="chat-notice small translating">
      <Icon name={stopped.value ? 'warn' : 'globe'} small />
      <span class="refused soft" role="status">
        {stopped.value || strings.translating}
        {startedCount.value > endedCount.value && <SlowHint key={endedCount.value} />}
      </span>
      {stopped.value ? (
        <button
          class="value"
          onClick={() => {
            stopped.value = '';
          }}
        >
          {t.tryAgain}
        </button>
      ) : (
        <button class="value" aria-haspopup="dialog" onClick={() => void toggle(`${conversation}`, false, true)}>
          {targetLanguage.value ? languageName(targetLanguage.value) : strings.into}
          <Icon name="down" small />
        </button>
      )}
      <button class="icon" aria-label={labels.originalOnly} onClick={() => void toggle(`${conversation}`)}>
        <Icon name="x" small />
      </button>
    </p>
  );
}
