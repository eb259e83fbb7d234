// Sign-in and credential changes are multi-step forms. A Step describes one form, shown as a page or in a
// sheet.

import { signal, useSignal } from '@preact/signals';
import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import { KithError } from '../../api/socket.ts';
import { closeSheet, openSheet, Sheet } from '../../ui/sheet.tsx';
import { t } from '../../i18n/index.ts';
import { strings } from './strings.ts';
import { toSentence } from '../../i18n/sentence.ts';

const kinds = {
  name: { type: 'text', autocomplete: 'username', autocapitalize: 'off', spellcheck: false, required: true },
  MAIL: {
    type: 'text',
    inputMode: 'email',
    autocomplete: 'email',
    autocapitalize: 'off',
    spellcheck: false,
    required: true,
  },
  PHONE: { type: 'tel', autocomplete: 'tel', required: true },
  code: { type: 'text', autocomplete: 'one-time-code', inputMode: 'numeric', class: 'digits', required: true },
  longCode: { type: 'text', autocomplete: 'one-time-code', inputMode: 'numeric', required: true },
  digits: { type: 'text', autocomplete: 'off', inputMode: 'numeric', required: true },
  password: { type: 'password', autocomplete: 'current-password', required: true },
  newPassword: { type: 'password', autocomplete: 'new-password', minLength: 8, required: true },
  text: { type: 'text', autocomplete: 'off', required: true },
  secret: { type: 'text', autocomplete: 'off', autocapitalize: 'off', spellcheck: false, required: true },
  optional: { type: 'text', autocomplete: 'off', autocapitalize: 'off' },
} satisfies Record<string, JSX.IntrinsicElements['input']>;

/** A StepAction receives the field values. If it throws, the form stays open and shows the error. */
export type StepAction = (...values: string[]) => unknown;
export type Button = [name: string, act: StepAction, look?: 'bad' | 'plain'];

export interface Step {
  title: string;
  description?: string;
  details?: string; // Technical information, which is collapsed.
  shows?: ComponentChildren;
  fields?: [name: string, kind: keyof typeof kinds][];
  below?: ComponentChildren; // Shown after the fields.
  main?: Button;
  others?: (Button | false | undefined | '')[];
}

/** Status text that replaces the main button's label during a slow action. */
export const progress = signal('');

export type ShowStep = (step: Step) => void;

export const showStepInSheet: ShowStep = (step) =>
  openSheet(() => (
    <Sheet title={step.title}>
      <Form step={step} />
    </Sheet>
  ));

export const showFailure = (error: unknown) =>
  showStepInSheet({ title: strings.notDone, description: errorMessage(error), others: [[t.understood, closeSheet]] });

/** errorMessage returns the text for a failed step. */
export function errorMessage(error: unknown): string {
  if (!(error instanceof KithError)) return strings.noPasskey; // Other errors come from the passkey dialog.
  return { offline: strings.tryAgain, expired: strings.tooLate }[error.code] ?? toSentence(error.message);
}

const codeDigits = 6;

function submitWhenComplete({ currentTarget: input }: { currentTarget: HTMLInputElement }) {
  if (input.value.match(/\p{Nd}/gu)?.length === codeDigits) input.form?.requestSubmit();
}

export function Form({ step: { description, details, shows, fields = [], below, main, others = [] } }: { step: Step }) {
  const form = useRef<HTMLFormElement>(null);
  const busy = useSignal(false);
  const refused = useSignal('');
  const inputs = () => [...(form.current?.querySelectorAll<HTMLInputElement>('input:not([role=switch])') ?? [])];
  useEffect(() => {
    if (inputs().some((input) => input === document.activeElement)) return; // The user may already be typing.
    // If there is no input, focus the form so that screen readers start with its description.
    (inputs()[0] ?? form.current)?.focus();
  }, []);
  const run = async (act?: StepAction) => {
    if (busy.value) return;
    [busy.value, refused.value] = [true, ''];
    try {
      await act?.(...inputs().map((i) => (i.type === 'password' ? i.value : i.value.trim())));
    } catch (error) {
      refused.value = errorMessage(error);
      if (fields.length === 1) inputs()[0]?.select(); // With several fields, the invalid one is unknown.
    }
    busy.value = false;
  };
  return (
    <form
      class="step"
      tabIndex={-1}
      ref={form}
      aria-busy={busy.value}
      onSubmit={(e) => {
        e.preventDefault();
        void run(main?.[1]);
      }}
    >
      {description && <p class="soft">{description}</p>}
      {details && (
        <details class="small soft">
          <summary>{t.details}</summary>
          {details}
        </details>
      )}
      {shows}
      {fields.map(([name, kind]) => (
        <label class="field" key={name}>
          <input
            {...kinds[kind]}
            placeholder={name}
            aria-label={name}
            onInput={kind === 'code' ? submitWhenComplete : undefined}
          />
        </label>
      ))}
      {below}
      <p class="small error-text" role="alert">
        {refused.value}
      </p>
      {main && <button class={`button ${main[2] ?? 'main'}`}>{progress.value || main[0]}</button>}
      {others.map(
        (b) =>
          b && (
            <button type="button" key={b[0]} class={`button ${b[2] ?? ''}`} onClick={() => void run(b[1])}>
              {b[0]}
            </button>
          ),
      )}
    </form>
  );
}
