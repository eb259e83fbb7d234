// Security notices in "Help and support", where suspended users can also read them.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { connected } from '../../api/socket.ts';
import type { SecurityNotice } from '@kith/sdk/types';
import { request } from '../cases/api.ts';
import { HelpRow } from '../cases/forms.tsx';
import { formatDateTime } from '../../i18n/index.ts';
import { openSheet, Sheet } from '../../ui/sheet.tsx';
import { strings } from './strings.ts';
import './service.css';

export function SecurityNoticesRow() {
  const notices = useSignal<SecurityNotice[]>([]);
  useEffect(() => {
    request('ServiceMessages.SecurityNotices', {}).then(
      (reply) => {
        notices.value = reply.notices ?? [];
      },
      () => {}, // Fetched again after a reconnect.
    );
  }, [connected.value]);
  const [latest] = notices.value;
  if (!latest) return null;
  const hint = `${latest.text!.split('\n')[0]} · ${formatDateTime(latest.at!)}`;
  return <HelpRow icon="warn" name={strings.securityNotices} hint={hint} onClick={() => show(notices.value)} />;
}

const show = (notices: SecurityNotice[]) =>
  openSheet(() => (
    <Sheet title={strings.securityNotices}>
      <ul class="rows scroll">
        {notices.map(({ id, at, text }) => (
          <li key={id}>
            <div class="service-item">
              <span class="small soft">{formatDateTime(at!)}</span>
              <p class="service-text" dir="auto">
                {text}
              </p>
            </div>
          </li>
        ))}
      </ul>
    </Sheet>
  ));
