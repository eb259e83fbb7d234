// A modal form that stays open until the server accepts it.

import { useSignal } from '@preact/signals';
import type { ComponentChildren, VNode } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { useTabDraft } from '../../components/tab-drafts.ts';
import { useAction } from '../../store/action.ts';

interface Props {
  title: string;
  button: string;
  destructive?: boolean;
  /** Names the form and its subject, so that it keeps a draft. */
  draft?: string;
  /** Receives the trimmed values by field name. A result replaces the form; otherwise the dialog closes. */
  submit: (form: Record<string, string>) => Promise<VNode | void>;
  close: () => void;
  children: ComponentChildren;
}

export function FormDialog({ title, button, destructive, draft, submit, close, children }: Props) {
  const { form, startOver, clear } = useTabDraft(draft);
  const box = useRef<HTMLDialogElement>(null);
  const { busy, error, run } = useAction();
  const result = useSignal<VNode | void>(undefined);
  useLayoutEffect(() => box.current!.showModal(), []);
  const send = async (e: Event) => {
    e.preventDefault();
    const fields = [...new FormData(e.currentTarget as HTMLFormElement)];
    await run(async () => {
      result.value = await submit(Object.fromEntries(fields.map(([name, value]) => [name, String(value).trim()])));
      clear();
      if (!result.value) box.current?.close();
    });
  };
  return (
    <dialog class="modal card" ref={box} aria-label={title} onClose={close}>
      <header class="bar">
        <h2 class="grow truncate">{title}</h2>
      </header>
      {result.value ? (
        <form key="result" class="form scroll" method="dialog">
          {result.value}
          <div class="form-actions">
            <button class="button main">Done</button>
          </div>
        </form>
      ) : (
        <form class="form scroll" autocomplete="off" spellcheck={false} onSubmit={send} {...form}>
          {startOver && (
            <p class="restored-draft small soft">
              <span class="grow">Draft restored</span>
              <button type="button" class="button little" onClick={startOver}>
                Start over
              </button>
            </p>
          )}
          {children}
          {error && (
            <p class="banner" role="alert">
              {error}
            </p>
          )}
          <div class="form-actions">
            <button type="button" class="button" disabled={busy} onClick={() => box.current!.close()}>
              Cancel
            </button>
            <button class={destructive ? 'button bad' : 'button main'} disabled={busy}>
              {button}
            </button>
          </div>
        </form>
      )}
    </dialog>
  );
}

export const Field = ({ label, children }: { label: string; children: ComponentChildren }) => (
  <label class="form-field">
    <span class="small soft">{label}</span>
    <span class="field">{children}</span>
  </label>
);

export const Checkbox = ({ name, label, checked }: { name: string; label: string; checked?: boolean }) => (
  <label class="checkbox">
    <input type="checkbox" name={name} defaultChecked={checked} />
    {label}
  </label>
);

/** CopyField shows a value that the operator must copy, such as a secret. */
export const CopyField = ({ label, value }: { label: string; value: string }) => (
  <Field label={label}>
    <input readOnly value={value} onFocus={(e) => e.currentTarget.select()} />
  </Field>
);
