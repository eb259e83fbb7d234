// Handles the links in QR codes: #/link/<recipient> and #/safety/<user>/<number>.

import { useEffect } from 'preact/hooks';
import { connected } from '../../api/socket.ts';
import { toPerson, toSettings } from '../../route.ts';
import { approveDevice } from './device-sheets.tsx';
import { openSafetyNumber } from './safety.tsx';
import { deviceState } from '../../store/encryption.ts';

export function EncryptionLink({ path: [kind, subject = '', number] }: { path: string[] }) {
  const ready = connected.value && deviceState.value !== 'starting';
  useEffect(() => {
    if (!ready) return;
    location.replace(kind === 'link' ? toSettings('encryption') : toPerson(subject));
    if (kind === 'link') approveDevice(subject);
    else openSafetyNumber(subject, number);
  }, [ready, kind, subject, number]);
  return null;
}
