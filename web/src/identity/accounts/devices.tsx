// The settings page for listing and signing out devices.

import { signal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import type { DeviceItem, DeviceSignIn } from '@kith/sdk/types';
import { call, connected } from '../../api/socket.ts';
import { session } from '../../api/session.ts';
import { Icon } from '../../ui/icons.tsx';
import { Rows } from '../../ui/rows.tsx';
import { confirm } from '../../ui/sheet.tsx';
import { enqueue } from '../../store/outbox.ts';
import { onEvent } from '../../store/sync.ts';
import { formatTime, formatDateTime, t } from '../../i18n/index.ts';
import { hasEncryptedChats } from '../../store/encrypted-history.ts';
import { Accessories } from './accessories.tsx';
import { networkLabel } from './network.ts';
import { signOut } from './sign-out.tsx';
import { strings } from './strings.ts';

/** devices lists this device first, then the rest by most recent connection. It is undefined until loaded. */
export const devices = signal<readonly DeviceItem[] | undefined>(undefined);

export async function fetchDevices() {
  try {
    devices.value = sorted((await call('Devices.List', {})).devices ?? [], here());
  } catch {
    /* Offline: keep the cached list. */
  }
}

onEvent((event) => {
  if (
    event.type === 'Connected' ||
    event.type === 'DeviceAdded' ||
    event.type === 'DeviceForgotten' ||
    event.type === 'DeviceSignedOut'
  )
    void fetchDevices();
});

const here = () => session()?.device;

export const sorted = (list: readonly DeviceItem[], first: string | undefined) =>
  [...list].sort(
    (a, b) =>
      Number(b.device_id === first) - Number(a.device_id === first) || (b.connected_at ?? 0) - (a.connected_at ?? 0),
  );

/** nameOf returns a device's display name, falling back to its ID. */
const nameOf = (d: DeviceItem) =>
  d.model && d.os ? t.modelOn(d.model, d.os) : d.model || d.os || d.app || d.device_id!;

/** send signs out devices and optimistically removes them from the list. */
function send(which: { device_id: string } | { all_others: true }) {
  devices.value = devices.value?.filter(
    (d) => d.device_id === here() || ('device_id' in which && d.device_id !== which.device_id),
  );
  enqueue('Devices.SignOut', which).catch(fetchDevices);
}

const withHistoryWarning = (description: string) =>
  hasEncryptedChats.value ? `${description} ${t.signOutOtherEncrypted}` : description;

export function Devices() {
  useEffect(() => void fetchDevices(), []);
  const mine = devices.value?.find((d) => d.device_id === here());
  const others = devices.value?.filter((d) => d.device_id !== here()) ?? [];
  const ask = (d: DeviceItem) =>
    confirm(t.signOutDevice(nameOf(d)), withHistoryWarning(t.signOutDeviceDescription), t.signOut, () =>
      send({ device_id: d.device_id! }),
    );
  return (
    <>
      <p class="soft">{t.devicesSay}</p>
      {mine && (
        <>
          <h2>{t.thisDevice}</h2>
          <Rows>
            <Device device={mine} out={signOut} />
          </Rows>
        </>
      )}
      {!devices.value && !connected.value && <p class="soft below">{t.devicesUnknown}</p>}
      {others.length > 0 && (
        <>
          <h2>{t.otherDevices}</h2>
          <Rows>
            {others.map((d) => (
              <Device key={d.device_id} device={d} out={() => ask(d)} />
            ))}
          </Rows>
          <button
            class="button bad below"
            onClick={() =>
              confirm(t.signOutOthers, withHistoryWarning(t.signOutOthersDescription), t.signOut, () =>
                send({ all_others: true }),
              )
            }
          >
            {t.signOutOthers}
          </button>
        </>
      )}
      <Accessories />
    </>
  );
}

/** The server records connection times only to the hour. */
const hour = 3_600_000;

function describeSignIn({ at, method, provider }: DeviceSignIn) {
  const how = provider || strings.signInMethods[method as keyof typeof strings.signInMethods];
  return [strings.signedInAt(formatDateTime(at!)), how].filter(Boolean).join(' · ');
}

function Device({ device: d, out }: { device: DeviceItem; out: () => void }) {
  const at = d.connected_at;
  return (
    <li>
      <Icon name={/Android|iPhone|iOS/.test(d.os ?? '') ? 'phone' : 'laptop'} />
      <span class="grow">
        <b class="truncate" dir="auto">
          {nameOf(d)}
        </b>
        <br />
        <span class="small soft">
          {[d.app, d.city, networkLabel(d)].map((part) => part && `${part} · `)}
          {at && <time>{t.connected(`${formatDateTime(at)}–${formatTime(at + hour)}`)}</time>}
          {d.signed_in && (
            <>
              <br />
              {describeSignIn(d.signed_in)}
            </>
          )}
        </span>
      </span>
      <button class="button little" onClick={out}>
        {t.signOut}
        <span class="sr"> {nameOf(d)}</span>
      </button>
    </li>
  );
}
