// Choosing and counting the recipients of a service message.

import { useSignal } from '@preact/signals';
import type { ComponentChildren } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import type { ServiceAudience, ServiceMessage, ServiceMessageCategory } from '@kith/sdk/types';
import { request } from '../cases/api.ts';
import { FormError, localInputValue, TextArea } from '../cases/forms.tsx';
import { formatDateTime, formatNumber } from '../../i18n/index.ts';
import { Select } from '../../ui/rows.tsx';
import { strings } from './strings.ts';
import './service.css';

/** How often to poll a dry run, in ms. */
const dryRunPollInterval = 500;
/** Room for the server's limit of 1,000 IDs of 64 bytes. */
const maxListLength = 66_000;

interface AudienceProps {
  audience: ServiceAudience;
  set: (audience: ServiceAudience) => void;
  /** Rows to show above the audience. */
  children: ComponentChildren;
}

export function AudienceFields({ audience, set, children }: AudienceProps) {
  const typed = useSignal<string | undefined>(undefined);
  const list = typed.value ?? audience.user_ids?.join(', ') ?? '';
  const kind = audience.everyone ? 'everyone' : audience.user_ids ? 'listed' : 'existed';
  const setList = (text: string) => {
    typed.value = text;
    set({ user_ids: text.split(/[\s,]+/).filter(Boolean) });
  };
  return (
    <>
      <ul class="card rows">
        {children}
        <Select
          name={strings.audience}
          now={kind}
          among={(['everyone', 'listed', 'existed'] as const).map((k) => [k, strings[k]] as const)}
          set={(k) => (k === 'listed' ? setList(list) : set({ everyone: k === 'everyone' }))}
        />
      </ul>
      {kind === 'listed' && (
        <TextArea label={strings.userIds} value={list} set={setList} maxLength={maxListLength} required />
      )}
      {kind === 'existed' && (
        <label class="field">
          <input
            type="datetime-local"
            required
            aria-label={strings.dateAndTime}
            defaultValue={localInputValue(audience.existed_at)}
            onInput={(e) => set({ existed_at: Date.parse(e.currentTarget.value) || 0 })}
          />
        </label>
      )}
    </>
  );
}

export const describeAudience = ({ user_ids, existed_at }: ServiceAudience) =>
  user_ids?.join(', ') || (existed_at ? `${strings.existed} ${formatDateTime(existed_at)}` : strings.everyone);

/** describeCounts lists the number of recipients, and the other counters that are not zero. */
export const describeCounts = (message: ServiceMessage) =>
  (Object.keys(strings.counts) as (keyof typeof strings.counts)[])
    .filter((key) => key === 'recipients' || message[key])
    .map((key) => `${strings.counts[key]}: ${formatNumber(message[key] ?? 0)}`)
    .join(' · ');

/** useDryRun counts recipients. `count` returns undefined if it fails, or if the component is unmounted first. */
export function useDryRun() {
  const busy = useSignal(false);
  const error = useSignal('');
  const mounted = useRef(true);
  useEffect(
    () => () => {
      mounted.current = false;
    },
    [],
  );
  async function count(category: ServiceMessageCategory, audience: ServiceAudience) {
    busy.value = true;
    error.value = '';
    try {
      const { id } = await request('ServiceMessages.Send', { category, audience, dry_run: true });
      while (mounted.current) {
        const { message } = await request('ServiceMessages.Get', { id });
        if (message!.state !== 'SENDING') return message;
        await new Promise((resolve) => setTimeout(resolve, dryRunPollInterval));
      }
    } catch (e) {
      error.value = (e as Error).message;
    } finally {
      busy.value = false;
    }
  }
  return { count, busy: busy.value, error: <FormError text={error.value} /> };
}
