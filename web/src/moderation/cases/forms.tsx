// Building blocks for the forms of cases.

import type { ComponentChildren } from 'preact';
import { useRef } from 'preact/hooks';
import { randomId } from '../../api/session.ts';
import type { KithError, Method, Reply, Request } from '../../api/socket.ts';
import { Icon, type IconName } from '../../ui/icons.tsx';
import { RowLabel } from '../../ui/rows.tsx';
import { request } from './api.ts';
import { useAction } from '../../store/action.ts';
import { t } from '../../i18n/index.ts';
import './cases.css';

/** The server's limit for a message or statement, in characters. */
export const maxTextLength = 4096;

/**
 * useCaseAction is useAction for a case. `run` returns the response, or undefined on failure, and `error`
 * then shows why. It bypasses the outbox, so that a decision is never applied long after it was made.
 * Repeating a command after a transient error reuses its request ID.
 */
export function useCaseAction() {
  const action = useAction(t.offline);
  const attempt = useRef({ command: '', id: '' });
  const run = <M extends Method>(method: M, body: Omit<Request<M>, 'request_id'>): Promise<Reply<M> | undefined> =>
    action.run(async (): Promise<Reply<M>> => {
      const command = method + JSON.stringify(body);
      const id = attempt.current.command === command ? attempt.current.id : randomId();
      attempt.current.command = '';
      try {
        return await request(method, { ...body, request_id: id } as Request<M>);
      } catch (error) {
        if ((error as KithError).retryable) attempt.current = { command, id };
        throw error;
      }
    });
  return { run, busy: action.busy, error: <FormError text={action.error} /> };
}

export const FormError = ({ text }: { text: string }) =>
  text ? (
    <p class="small error-text form-error" role="alert">
      {text}
    </p>
  ) : null;

/** localInputValue formats a time for a datetime-local input. Its first 10 characters are the value of a date input. */
export const localInputValue = (at?: number) =>
  at ? new Date(at - new Date(at).getTimezoneOffset() * 60_000).toISOString().slice(0, 16) : '';

interface TextAreaProps {
  label: string;
  value: string | undefined;
  set: (value: string) => void;
  required?: boolean;
  rows?: number;
  maxLength?: number;
}

export const TextArea = ({ label, value = '', set, required, rows = 3, maxLength = maxTextLength }: TextAreaProps) => (
  <label class="field tall">
    <textarea
      rows={rows}
      maxLength={maxLength}
      required={required}
      dir="auto"
      placeholder={label}
      aria-label={label}
      value={value}
      onInput={(e) => set(e.currentTarget.value)}
    />
  </label>
);

interface HelpRowProps {
  icon: IconName;
  name: string;
  hint?: string;
  onClick: () => void;
  children?: ComponentChildren;
}

/** HelpRow is a row of the "Help and support" page. */
export const HelpRow = ({ icon, name, hint, onClick, children }: HelpRowProps) => (
  <li>
    <button class="wide help-row" onClick={onClick}>
      <Icon name={icon} />
      <RowLabel name={name} hint={hint} />
      {children}
      <Icon name="next" small />
    </button>
  </li>
);
