// The sign-in screen, shown on a first visit and after a terminal disconnect. The current route is
// preserved. The outbox is also kept, unless the device was signed out.

import { useSignal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import { Welcome } from './welcome.tsx';
import { fetchSignInMethods, signInMethods } from './proofs.ts';
import { closeCode, codeSignedOut } from '../../api/socket.ts';
import { saveSession } from '../../api/session.ts';
import { Logo } from '../../ui/icons.tsx';
import { closeSheet, SheetHost } from '../../ui/sheet.tsx';
import { stopPush } from '../../messaging/push/entry.ts';
import { dropServerData } from '../../store/persist.ts';
import { me } from '../../store/state.ts';
import { startSession } from './start-session.ts';
import { strings } from './strings.ts';
import { t } from '../../i18n/index.ts';
import { deletedRoute, codeRestricted, signInReason } from './close-codes.ts';
import { appName, hasCustomName } from '../../store/branding.ts';
import { serverOrigin } from '../../api/platform.ts';
import { keepAllDrafts } from '../../store/unsent-drafts.ts';
import { route } from '../../route.ts';
import { requiredSteps } from '../../slots/account.ts';
import { signInExtras } from '../../slots/native.ts';
import { ResetAccess } from './reset-access.tsx';

export function SignIn({ heading = hasCustomName ? appName : new URL(serverOrigin()).hostname }: { heading?: string }) {
  const why = signInReason(closeCode.value);
  useEffect(() => {
    if (why === 'expired' || why === 'invalid') void dropServerData(); // Drop the cache, since deletions and sign-outs can no longer reach this tab.
    if (why === 'restored') keepAllDrafts();
    if (closeCode.value !== codeSignedOut) return;
    closeSheet();
    void stopPush();
  }, [closeCode.value]);
  useEffect(() => void fetchSignInMethods(), []);
  useEffect(() => {
    const timer = signInMethods.value?.offline ? setTimeout(fetchSignInMethods, 3000) : undefined;
    return () => clearTimeout(timer);
  }, [signInMethods.value]);
  if (closeCode.value === codeRestricted)
    return (
      <>
        <main class="empty-state sign-in full-page">
          <Logo />
          {requiredSteps.first()}
        </main>
        <SheetHost />
      </>
    );
  if (!me.value && location.hash === deletedRoute)
    return (
      <main class="empty-state sign-in full-page">
        <Logo />
        <h1>{t.wasDeleted}</h1>
        <p class="soft">{t.wasDeletedDescription}</p>
        <button class="button main" onClick={() => location.replace(location.pathname + location.search)}>
          {strings.signIn}
        </button>
      </main>
    );
  if (!signInMethods.value) return null;
  const { title, description, link } = why ? t.ended[why] : { title: heading, description: '', link: true };
  return (
    <>
      <main class="empty-state sign-in full-page">
        <Logo />
        {route.value.at === 'chats' && route.value.reset ? (
          <ResetAccess ticket={route.value.reset} enter={enter} />
        ) : link && signInMethods.value.url ? (
          <Welcome title={title} description={description} enter={enter} />
        ) : (
          <>
            <h1>{title}</h1>
            {description && <p class="soft">{description}</p>}
            {signInMethods.value.offline ? (
              <p class="soft" role="status">
                {t.offline}
              </p>
            ) : link ? (
              <Link />
            ) : (
              <button class="button main" autofocus onClick={() => location.reload()}>
                {t.connectAgain}
              </button>
            )}
          </>
        )}
        {signInExtras.render()}
      </main>
      <SheetHost />
    </>
  );
}

function enter() {
  if (me.value)
    location.reload(); // Clear the previous user's data from memory.
  else void startSession();
}

/** Link is the form for pasting a sign-in link or token. */
function Link() {
  const text = useSignal('');
  const wrong = useSignal(false);
  const field = useRef<HTMLInputElement>(null);
  useEffect(() => field.current!.focus(), []);
  const send = (e: Event) => {
    e.preventDefault();
    const next = saveSession(text.value);
    wrong.value = !next;
    if (next) enter();
  };
  return (
    <form onSubmit={send}>
      <label class="field">
        <input
          type="text"
          ref={field}
          autocomplete="off"
          spellcheck={false}
          placeholder={t.signInLink}
          aria-label={t.signInLink}
          aria-describedby="link-help"
          aria-invalid={wrong.value}
          value={text.value}
          onInput={(e) => {
            text.value = e.currentTarget.value;
            wrong.value = false;
          }}
        />
      </label>
      <button class="button main">{t.continue}</button>
      <p class={`small ${wrong.value ? 'error-text' : 'soft'}`} id="link-help" role="status">
        {wrong.value ? t.noLink : t.signInHelp}
      </p>
    </form>
  );
}
