// The consent sheet shown before messages are sent for translation or transcription. It names the
// provider, lists the data shared and asks for the target language.

import { useSignal } from '@preact/signals';
import { call, type KithError } from '../../api/socket.ts';
import type { ConsentItem, Processor } from '@kith/sdk/types';
import { confirmTransfer } from '../../slots/cross-border.ts';
import { Icon } from '../../ui/icons.tsx';
import { Select } from '../../ui/rows.tsx';
import { closeSheet, openSheet, Sheet } from '../../ui/sheet.tsx';
import { lastError } from '../../store/outbox.ts';
import { language, t } from '../../i18n/index.ts';
import { requested, targetLanguage } from './state.ts';
import { fetchOffer, chooseLanguage, offer, setRequested } from './requests.ts';
import { useReviewers } from '../../store/reviewers.ts';
import { strings } from './strings.ts';
import { languageName } from '../../i18n/language-name.ts';
import { serverUrl } from '../../api/platform.ts';
import { paywalls } from '../../slots/limits.ts';
import { labels } from './labels.ts';

/**
 * toggle shows or hides a translation or transcript. `what` is a key in `requested`. If `choose` is set,
 * it always opens the language picker.
 */
export async function toggle(what: string, voice?: boolean, choose?: boolean) {
  if (!choose && requested.value.includes(what)) return setRequested(requested.value.filter((one) => one !== what));
  const show = () => {
    if (!requested.value.includes(what)) setRequested([...requested.value, what]);
  };
  try {
    const wholeChat = !what.includes('/');
    if ((voice || wholeChat) && (await paywalls.first(voice ? 'transcription' : 'translation')) === false) return;
    const [{ consents }, { translator, transcriber, languages = [] }] = await Promise.all([
      call('Consents.List', {}),
      fetchOffer(),
    ]);
    const consent = consents?.find((c) => c.purpose === (voice ? 'transcription' : 'translation'));
    const who = voice ? transcriber : translator;
    if (!consent || !who || (!voice && !languages.length)) lastError.value = strings.notNow;
    else if (consent.given && !choose && (voice || languages.includes(targetLanguage.value))) show();
    else if (await confirmTransfer(consent))
      openSheet(() => <ConsentSheet consent={consent} who={who} languages={voice ? [] : languages} then={show} />);
  } catch (error) {
    lastError.value = (error as KithError).message;
  }
}

/**
 * likely picks the default target language from the last choice, the UI language and the browser's
 * languages, in that order.
 */
function likely(languages: string[]): string {
  const alike = (wanted: string) =>
    languages.find((code) => code === wanted) ?? languages.find((code) => code.split('-')[0] === wanted.split('-')[0]);
  return [targetLanguage.value, language.value, ...navigator.languages].map(alike).find(Boolean) ?? languages[0] ?? '';
}

function ConsentSheet({
  consent: { purpose, version, given },
  who,
  languages,
  then,
}: {
  consent: ConsentItem;
  who: Processor;
  languages: string[];
  then: () => void;
}) {
  const chosen = useSignal(likely(languages));
  const wrong = useSignal('');
  const reviewers = useReviewers();
  const words = languages.length ? strings.text : strings.voice;
  const agree = async () => {
    try {
      if (!given) await call('Consents.Give', { purpose, version });
      if (chosen.value) chooseLanguage(chosen.value);
      closeSheet();
      then();
    } catch (error) {
      wrong.value = (error as KithError).message;
    }
  };
  const among = languages
    .map((code) => [code, languageName(code)] as const)
    .sort((a, b) => a[1].localeCompare(b[1], language.value));
  return (
    <Sheet title={words.title}>
      <div class="form scroll consent-form">
        <p>{words.description}</p>
        <div class="processor">
          <p>
            <b dir="auto">{who.name}</b>
            <span class={who.local ? 'chip on' : 'chip'}>{who.local ? strings.local : strings.elsewhere}</span>
          </p>
          <ul class="small">
            {who.fields?.map((f) => (
              <li key={f.name}>
                <Icon name="check" small />
                {f.about}
              </li>
            ))}
            <li class="soft">
              <Icon name="x" small />
              {strings.never}
            </li>
          </ul>
        </div>
        <p class="small soft">
          {words.mind} {languages.length > 0 && reviewers && strings.reviewed(reviewers)}
        </p>
        <p class="small processor-links">
          {who.privacy && (
            <a href={who.privacy} target="_blank" rel="noreferrer">
              {strings.privacy}
            </a>
          )}
          <a
            href={serverUrl(`${offer.value?.path}&language=${language.value}#${who.id}`)}
            target="_blank"
            rel="noopener"
          >
            {strings.register}
          </a>
        </p>
        {among.length > 0 && (
          <ul class="rows">
            <Select
              name={strings.into}
              now={chosen.value}
              among={among}
              set={(code) => {
                chosen.value = code;
              }}
            />
          </ul>
        )}
        {wrong.value && (
          <p class="small error-text" role="alert">
            {wrong.value}
          </p>
        )}
        <footer class="form-actions">
          <button class="button" onClick={closeSheet}>
            {given ? t.cancel : strings.no}
          </button>
          <button
            class={given ? 'button main' : 'button'}
            disabled={!given && reviewers === undefined}
            onClick={() => void agree()}
          >
            {given ? labels.translate : strings.yes}
          </button>
        </footer>
      </div>
    </Sheet>
  );
}
