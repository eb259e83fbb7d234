// Settings of notifications: whether this browser shows them, and what all the person's devices are told of.

import { batch, useSignal } from '@preact/signals';
import { open, Refused } from '../api/socket.ts';
import type { ConversationType, PushSettings, PushSettingsPreview } from '../api/types.gen.ts';
import { Icon, Logo } from '../ui/icons.tsx';
import { Choice, Radio, Rows, Switch } from '../ui/rows.tsx';
import { consents } from '../legal/consents.tsx';
import { post } from '../store/outbox.ts';
import { clock, t } from '../i18n/all.ts';
import {
  permission,
  permitted,
  purpose,
  push,
  register,
  renewed,
  set,
  supported,
  timeZone,
  unsubscribe,
} from './device.ts';
import { want, wanted } from './entry.ts';
import { say } from './strings.ts';

export function Notifications() {
  const settings = push.value && (push.value.settings ?? {});
  return (
    <>
      <p class="soft">{say.whenAway}</p>
      <h2>{t.thisDevice}</h2>
      <Here />
      {settings && (
        <>
          <h2>{say.allDevices}</h2>
          <Rows>
            <Switch name={say.pause} hint={say.pauseSays} on={Boolean(settings.off)} set={(off) => set({ off })} />
            <Quiet settings={settings} />
          </Rows>
          <h2>{say.ofWhat}</h2>
          <Types settings={settings} />
          <h2>{say.whatIsShown}</h2>
          <Rows>
            {(Object.keys(say.previews) as PushSettingsPreview[]).map((preview) => (
              <Radio
                key={preview}
                group="preview"
                name={say.previews[preview]}
                on={preview === (settings.preview ?? 'PREVIEW_UNSPECIFIED')}
                choose={() => set({ preview })}
              />
            ))}
          </Rows>
        </>
      )}
    </>
  );
}

/** Here turns notifications on in this browser. That takes its permission, the person's consent, and its maker's service. */
function Here() {
  const [busy, failure] = [useSignal(false), useSignal('')];
  const consent = consents.value.find((c) => c.purpose === purpose);
  const obstacle = !supported
    ? say.unsupported
    : push.value && !push.value.providers?.includes('WEB_PUSH')
      ? say.notOffered
      : permission.value === 'denied'
        ? say.denied
        : '';
  const on = wanted.value && permission.value === 'granted';
  const turn = async (to: boolean) => {
    if (busy.value) return;
    batch(() => {
      busy.value = to;
      failure.value = '';
    });
    await (to ? turnOn(consent!.version, consent!.given) : turnOff()).catch((no) => {
      failure.value = !(no instanceof Refused) ? say.noService : no.passing ? say.needsConnection : no.message;
    });
    busy.value = false;
  };
  const trouble = obstacle || failure.value || (!on && !open.value ? say.needsConnection : '');
  const possible = !obstacle && push.value && consent && open.value;
  return (
    <Rows>
      <Switch
        name={say.here}
        hint={say.hereSays}
        on={on || busy.value || (possible ? false : undefined)}
        set={(to) => void turn(to)}
      />
      {trouble && (
        <li class="obstacle small">
          <Icon name="warn" small />
          <p role="status">{trouble}</p>
        </li>
      )}
    </Rows>
  );
}

async function turnOn(version?: number, consented?: boolean) {
  if (!(await permitted())) return;
  if (!consented) await consents.does('Consents.Give', { purpose, version });
  await register();
  set({});
  batch(() => {
    renewed.value = true;
    want(true);
  });
}

async function turnOff() {
  void post('Push.Unregister', {});
  await unsubscribe();
}

const types = ['DIRECT', 'GROUP', 'CHANNEL', 'TRIBE', 'PAGE', 'THREAD'] as const satisfies ConversationType[];

function Types({ settings: { muted_types: muted = [], mute_mentions } }: { settings: PushSettings }) {
  const turn = (type: ConversationType, on: boolean) =>
    set({ muted_types: [...muted.filter((other) => other !== type), ...(on ? [] : [type])] });
  return (
    <>
      <Rows>
        {types.map((type) => (
          <Switch key={type} name={say.types[type]} on={!muted.includes(type)} set={(on) => turn(type, on)} />
        ))}
        <Switch
          name={say.mentions}
          hint={say.mentionsSays}
          on={!mute_mentions}
          set={(on) => set({ mute_mentions: !on })}
        />
      </Rows>
      <p class="small soft below">{say.never}</p>
    </>
  );
}

/** In minutes after midnight: what quiet hours are at first, and the times that can be chosen. */
const night = { quiet_from: 22 * 60, quiet_until: 7 * 60 };
const halfHours = Array.from({ length: 48 }, (_, i) => i * 30);

function Quiet({ settings: { quiet_from: from = 0, quiet_until: until = 0, time_zone } }: { settings: PushSettings }) {
  const on = from !== until;
  const times = (now: number, other: number) =>
    [...new Set([...halfHours, now])]
      .filter((m) => m !== other)
      .sort((a, b) => a - b)
      .map((minutes) => [minutes, clock(new Date(2001, 0, 1, 0, minutes).getTime())] as const);
  const zone = ((on ? time_zone : timeZone()) || 'UTC').replaceAll('_', ' ');
  return (
    <>
      <Switch
        name={say.quiet}
        hint={say.quietSays(zone)}
        on={on}
        set={(to) => set(to ? night : { quiet_from: 0, quiet_until: 0 })}
      />
      {on && <Choice name={say.from} now={from} among={times(from, until)} set={(quiet_from) => set({ quiet_from })} />}
      {on && (
        <Choice name={say.until} now={until} among={times(until, from)} set={(quiet_until) => set({ quiet_until })} />
      )}
    </>
  );
}

/** Sample shows what somebody would read who looks at the person's screen. */
export function Sample() {
  const preview = push.value?.settings?.preview;
  return (
    <aside class="seen" aria-label={say.sample}>
      <h2>{say.sample}</h2>
      <div class="locked">
        <div class="card">
          <Logo />
          <p class="grow">
            <b>{preview === 'NOTHING' ? 'Kith' : say.sampleSender}</b>
            <span class="soft">{preview === 'NOTHING' || preview === 'SENDER' ? say.newMessage : say.sampleText}</span>
          </p>
        </div>
      </div>
    </aside>
  );
}
