// Components shared by the portal's pages.

import { useSignal } from '@preact/signals';
import type { ComponentChildren, JSX } from 'preact';
import { clearTabDrafts, useTabDraft } from '../../components/tab-drafts.ts';
import { t } from '../../i18n/index.ts';
import { lastError } from '../../store/outbox.ts';
import { beforeErase } from '../../store/persist.ts';
import { Icon, type IconName } from '../../ui/icons.tsx';
import { closeSheet, openSheet, Sheet } from '../../ui/sheet.tsx';
import { strings } from './strings.ts';
import { useAction } from '../../store/action.ts';

interface Parent {
  children?: ComponentChildren;
}

export function showError(error: unknown) {
  lastError.value = (error as Error).message;
}

/** PageHeader shows a page's title, with its actions as children. */
export function PageHeader({ title, intro, children }: { title: string; intro?: string } & Parent) {
  document.title = `${title} · ${strings.title}`;
  return (
    <header class="portal-header">
      <h1 class="grow">{title}</h1>
      {children}
      {intro && <p class="soft">{intro}</p>}
    </header>
  );
}

/** Warning renders nothing without `text`. */
export const Warning = ({ text, children }: { text?: string } & Parent) =>
  text ? (
    <p class="banner" role="status">
      <Icon name="warn" />
      <span class="grow">{text}</span>
      {children}
    </p>
  ) : null;

export const Empty = ({ icon, text, children }: { icon: IconName; text: string } & Parent) => (
  <div class="card empty-state portal-empty">
    <Icon name={icon} />
    <p class="soft">{text}</p>
    {children}
  </div>
);

/** ActionButton ignores clicks while its action runs, and shows a failure in a toast. */
export function ActionButton({
  action,
  look = '',
  children,
}: { action: () => Promise<unknown>; look?: string } & Parent) {
  const { busy, run } = useAction();
  return (
    <button
      type="button"
      class={`button ${look}`}
      aria-disabled={busy}
      onClick={() => run(() => action().catch(showError))}
    >
      {children}
    </button>
  );
}

/** How long a copy button shows a check mark, in ms. */
const copiedFor = 2000;

function CopyButton({ name, text }: { name: string; text: string }) {
  const copied = useSignal(false);
  const copy = async () => {
    await navigator.clipboard.writeText(text);
    copied.value = true;
    setTimeout(() => {
      copied.value = false;
    }, copiedFor);
  };
  if (!navigator.clipboard) return null; // It requires HTTPS or localhost.
  return (
    <button
      type="button"
      class="icon"
      title={t.copy}
      aria-label={copied.value ? t.copied : `${t.copy}: ${name}`}
      onClick={() => copy().catch(showError)}
    >
      <Icon name={copied.value ? 'check' : 'copy'} small />
    </button>
  );
}

export const CopyRow = ({ name, text = '' }: { name: string; text?: string }) => (
  <li class="portal-value">
    <b>{name}</b>
    <code class="grow">{text}</code>
    <CopyButton name={name} text={text} />
  </li>
);

/** Snippet shows code with a copy button. Its children are further buttons. */
export const Snippet = ({ title, code, children }: { title: string; code: string } & Parent) => (
  <figure class="portal-snippet" aria-label={title}>
    <div>
      <span class="grow small soft">{title}</span>
      {children}
      <CopyButton name={title} text={code} />
    </div>
    <pre>
      <code>{code}</code>
    </pre>
  </figure>
);

export const Labeled = ({ label, hint, children }: { label: string; hint?: string } & Parent) => (
  <div class="portal-field">
    <label>
      <span class="small">{label}</span>
      <span class="field">{children}</span>
    </label>
    {hint && <p class="small soft">{hint}</p>}
  </div>
);

/** Field is a labeled input, which is required by default. */
export const Field = ({ label, hint, ...input }: { label: string; hint?: string } & JSX.IntrinsicElements['input']) => (
  <Labeled label={label} hint={hint}>
    <input required autocomplete="off" autocapitalize="off" spellcheck={false} {...input} />
  </Labeled>
);

interface FormProps extends Parent {
  button: string;
  destructive?: boolean;
  /** Names the form and its subject, so that it keeps a draft. */
  draft?: string;
  /** Receives the values by field name. If it throws, the form shows the error. */
  submit: (values: Record<string, string>) => Promise<unknown>;
}

beforeErase.add(async () => clearTabDrafts());

export function Form({ button, destructive, draft, submit, children }: FormProps) {
  const { form, startOver, clear } = useTabDraft(draft);
  const { busy, error, run } = useAction();
  const send = async (event: Event) => {
    event.preventDefault();
    const values = Object.fromEntries(new FormData(event.currentTarget as HTMLFormElement));
    await run(() => submit(values as Record<string, string>).then(clear));
  };
  return (
    <form class="portal-form" onSubmit={send} {...form}>
      {startOver && (
        <p class="restored-draft small soft">
          <span class="grow">{t.draftRestored}</span>
          <button type="button" class="button little" onClick={startOver}>
            {t.startOver}
          </button>
        </p>
      )}
      {children}
      {error && (
        <p class="small error-text" role="alert">
          {error}
        </p>
      )}
      <button class={destructive ? 'button bad' : 'button main'} aria-disabled={busy}>
        {button}
      </button>
    </form>
  );
}

export const showSheet = (title: string, content: ComponentChildren) =>
  openSheet(() => <Sheet title={title}>{content}</Sheet>);

/** showSecret shows a new secret, which the server never returns again. */
export const showSecret = (title: string, secret = '') =>
  showSheet(
    title,
    <Form button={strings.done} submit={async () => closeSheet()}>
      <p class="soft">{strings.saveSecret}</p>
      <Snippet title={title} code={secret} />
    </Form>,
  );
