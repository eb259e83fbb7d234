// What the server says about people's data: to be accepted before the first chat, where that is
// required, and to be read at any time.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call, open } from '../api/socket.ts';
import { session } from '../api/session.ts';
import type { GetTermsResponse } from '../api/types.gen.ts';
import { brief, language } from '../i18n/all.ts';
import { Consents } from './consents.tsx';
import { Copy } from './data-export.tsx';
import { Idle } from './inactivity.tsx';
import { Marked } from './markdown.tsx';
import { say } from './strings.ts';

/** Terms is a page of the settings. */
export function Terms() {
  const terms = useSignal<GetTermsResponse | undefined>(undefined);
  useEffect(() => {
    if (open.value)
      call('Terms.Get', { language: language.value }).then(
        (r) => {
          terms.value = r;
        },
        () => {},
      );
  }, [open.value]);
  const now = terms.value;
  return (
    <>
      <Copy />
      <Idle />
      <Consents />
      {now?.version ? (
        <>
          <Marked text={now.text ?? ''} />
          {now.from ? <p class="small soft below">{say.termsSince(brief(now.from))}</p> : null}
        </>
      ) : (
        <p class="soft below">{now ? say.noTerms : !open.value && say.needsConnection}</p>
      )}
      <Register />
    </>
  );
}

/** Register leads to the list of processors. It stands beside the text, so that an operator's own text has it, too. */
const Register = () => (
  <p class="marked below">
    <a href={`/processors?tenant=${session()?.tenant}&language=${language.value}`} target="_blank" rel="noopener">
      {say.register}
    </a>
  </p>
);

interface Asked {
  terms: GetTermsResponse;
  accept: () => void;
}

/** Accept shows the text, or what has changed in it since the person accepted it. */
export function Accept({ terms, accept }: Asked) {
  const whole = useSignal(!terms.changes?.length);
  return (
    <>
      <h1>{whole.value ? say.readTerms : say.termsChanged}</h1>
      <div class="card scroll terms" tabIndex={0} role="region" aria-label={say.terms}>
        {whole.value ? (
          <Marked text={terms.text ?? ''} />
        ) : (
          terms.changes?.map(({ before, after }, i) => (
            <section key={i}>
              {before && (
                <del>
                  <Marked text={before} />
                </del>
              )}
              {after && <Marked text={after} />}
            </section>
          ))
        )}
        <Register />
      </div>
      {!whole.value && (
        <button
          class="button plain"
          onClick={() => {
            whole.value = true;
          }}
        >
          {say.wholeText}
        </button>
      )}
      <button class="button main" onClick={accept}>
        {say.accept}
      </button>
    </>
  );
}
