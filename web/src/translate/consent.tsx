// Before anything leaves: who gets what, into which language, and whether the person agrees.

import { useSignal } from '@preact/signals';
import { call, type Refused } from '../api/socket.ts';
import type { ConsentItem, Processor } from '../api/types.gen.ts';
import { Icon } from '../ui/icons.tsx';
import { Choice } from '../ui/rows.tsx';
import { closeSheet, openSheet, Sheet } from '../ui/sheet.tsx';
import { refusal } from '../store/outbox.ts';
import { language, t } from '../i18n/index.ts';
import { asked } from './state.ts';
import { askOffer, chooseLanguage, into, offer, setAsked } from './requests.ts';
import { named, say } from './strings.ts';

/** sentence returns why something has failed. */
export const sentence = (no: unknown) => (no as Refused).message || say.noConnection;

/** toggle shows or hides a translation or a transcript: see `asked`. With choose, the person is asked for the language in any case. */
export async function toggle(what: string, voice?: boolean, choose?: boolean) {
  if (!choose && asked.value.includes(what)) return setAsked(asked.value.filter((one) => one !== what));
  const show = () => {
    if (!asked.value.includes(what)) setAsked([...asked.value, what]);
  };
  try {
    const [{ consents }, { translator, transcriber, languages = [] }] = await Promise.all([
      call('Consents.List', {}),
      askOffer(),
    ]);
    const consent = consents?.find((c) => c.purpose === (voice ? 'transcription' : 'translation'));
    const who = voice ? transcriber : translator;
    if (!consent || !who || (!voice && !languages.length)) refusal.value = say.notNow;
    else if (consent.given && !choose && (voice || languages.includes(into.value))) show();
    else openSheet(() => <Agree consent={consent} who={who} languages={voice ? [] : languages} then={show} />);
  } catch (no) {
    refusal.value = sentence(no);
  }
}

/** likely is the language that the person most likely wants. */
function likely(languages: string[]): string {
  const alike = (wanted: string) =>
    languages.find((code) => code === wanted) ?? languages.find((code) => code.split('-')[0] === wanted.split('-')[0]);
  return [into.value, language.value, ...navigator.languages].map(alike).find(Boolean) ?? languages[0] ?? '';
}

function Agree({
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
  const words = languages.length ? say.text : say.voice;
  const agree = async () => {
    try {
      if (!given) await call('Consents.Give', { purpose, version });
      if (chosen.value) chooseLanguage(chosen.value);
      closeSheet();
      then();
    } catch (no) {
      wrong.value = sentence(no);
    }
  };
  const among = languages
    .map((code) => [code, named(code)] as const)
    .sort((a, b) => a[1].localeCompare(b[1], language.value));
  return (
    <Sheet title={words.title}>
      <div class="form scroll agreeing">
        <p>{words.says}</p>
        <div class="processor">
          <p>
            <b dir="auto">{who.name}</b>
            <span class={who.local ? 'chip on' : 'chip'}>{who.local ? say.local : say.elsewhere}</span>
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
              {say.never}
            </li>
          </ul>
        </div>
        <p class="small soft">{words.mind}</p>
        <p class="small onward">
          {who.privacy && (
            <a href={who.privacy} target="_blank" rel="noreferrer">
              {say.privacy}
            </a>
          )}
          <a href={`${offer.value?.path}&language=${language.value}#${who.id}`} target="_blank" rel="noopener">
            {say.register}
          </a>
        </p>
        {among.length > 0 && (
          <ul class="rows">
            <Choice
              name={say.into}
              now={chosen.value}
              among={among}
              set={(code) => {
                chosen.value = code;
              }}
            />
          </ul>
        )}
        {wrong.value && (
          <p class="small wrong" role="alert">
            {wrong.value}
          </p>
        )}
        <footer class="ends">
          <button class="button" onClick={closeSheet}>
            {given ? t.cancel : say.no}
          </button>
          <button class={given ? 'button main' : 'button'} onClick={() => void agree()}>
            {given ? t.translate : say.yes}
          </button>
        </footer>
      </div>
    </Sheet>
  );
}
