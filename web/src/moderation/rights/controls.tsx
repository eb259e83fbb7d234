// Controls that the screens for rights requests and holds share.

import { useSignal } from '@preact/signals';
import { FormError } from '../cases/forms.tsx';
import { formatBytes } from '../../i18n/index.ts';
import { Icon } from '../../ui/icons.tsx';
import { strings } from './strings.ts';
import './rights.css';

export type Right = keyof typeof strings.rights;

export const rightOptions = () => Object.entries(strings.rights) as [Right, string][];

interface InputProps {
  label: string;
  initial?: string;
  set: (value: string) => void;
  type?: 'text' | 'date';
  required?: boolean;
  pattern?: string;
}

/** Input is an uncontrolled field, so `set` can parse its value. It shows `initial` until the user types. */
export const Input = ({ label, initial = '', set, ...attributes }: InputProps) => (
  <label class="labelled">
    <span class="small soft">{label}</span>
    <span class="field">
      <input
        {...(attributes as object)}
        autocomplete="off"
        defaultValue={initial}
        onInput={(e) => set(e.currentTarget.value)}
      />
    </span>
  </label>
);

/** DownloadButton runs `save`, and shows its progress or its error. */
export function DownloadButton({ save }: { save: (onProgress: (bytes: number) => void) => Promise<unknown> }) {
  const received = useSignal<number | undefined>(undefined);
  const error = useSignal('');
  async function start() {
    received.value = 0;
    error.value = '';
    try {
      await save((bytes) => {
        received.value = bytes;
      });
    } catch (e) {
      error.value = (e as Error).message;
    }
    received.value = undefined;
  }
  return (
    <>
      <button class="button little main" disabled={received.value !== undefined} onClick={start}>
        <Icon name="take" small />
        {received.value ? formatBytes(received.value) : strings.download}
      </button>
      <FormError text={error.value} />
    </>
  );
}
