// The notification settings page, with a switch for this browser and account-wide preferences.

import { useSignal } from '@preact/signals';
import type { ConversationType, PersonNoticeKind, PushSettings, PushSettingsPreview } from '@kith/sdk/types';
import { Icon, Logo } from '../../ui/icons.tsx';
import { Select, Radio, Rows, Switch } from '../../ui/rows.tsx';
import { formatTime, t } from '../../i18n/index.ts';
import { changePushSettings, notificationsSupported, permission, push, timeZone } from '../../messaging/push/device.ts';
import {
  notificationsOn,
  pushFailure,
  pushOffered,
  subscribing,
  turnOff,
  turnOn,
} from '../../messaging/push/enable.ts';
import { pushEnabled } from '../../messaging/push/entry.ts';
import { soundEnabled } from '../../messaging/push/preferences.ts';
import { strings } from '../../messaging/push/strings.ts';
import { appName } from '../../store/branding.ts';
import { hasTribesTab, offers, type Feature } from '../../store/features.ts';
import { chats } from '../../store/state.ts';
import { notificationSections } from '../../slots/settings.ts';

export function Notifications() {
  const settings = push.value && (push.value.settings ?? {});
  return (
    <>
      <p class="soft">{strings.whenAway}</p>
      <h2>{t.thisDevice}</h2>
      <BrowserSwitches />
      {settings && (
        <>
          <h2>{strings.allDevices}</h2>
          <Rows>
            <Switch
              name={strings.pause}
              hint={strings.pauseDescription}
              on={Boolean(settings.off)}
              set={(off) => changePushSettings({ off })}
            />
            <QuietHours settings={settings} />
          </Rows>
          <h2>{strings.ofWhat}</h2>
          <Types settings={settings} />
          <PeopleSwitches settings={settings} />
          {notificationSections.render()}
          <h2>{strings.whatIsShown}</h2>
          <Rows>
            {(Object.keys(strings.previews) as PushSettingsPreview[]).map((preview) => (
              <Radio
                key={preview}
                group="preview"
                name={strings.previews[preview]}
                on={preview === (settings.preview ?? 'PREVIEW_UNSPECIFIED')}
                choose={() => changePushSettings({ preview })}
              />
            ))}
          </Rows>
        </>
      )}
    </>
  );
}

/** BrowserSwitches toggles sounds and notifications in this browser. */
function BrowserSwitches() {
  const on = notificationsOn.value;
  const obstacle = !notificationsSupported ? strings.unsupported : permission.value === 'denied' ? strings.denied : '';
  const lacksPush = on && !pushEnabled.value && !subscribing.value;
  const problem = obstacle || (lacksPush ? `${strings.onlyWhileOpen} ${pushFailure.value}` : '');
  const asking = useSignal(false); // Keeps the switch on while the browser shows its prompt.
  const turn = async (to: boolean) => {
    asking.value = to;
    await (to ? turnOn() : turnOff());
    asking.value = false;
  };
  const setSound = (enabled: boolean) => {
    soundEnabled.value = enabled;
  };
  return (
    <Rows>
      <Switch name={strings.sound} hint={strings.soundDescription} on={soundEnabled.value} set={setSound} />
      <Switch
        name={strings.here}
        hint={pushOffered.value ? strings.hereDescription : undefined}
        on={on || asking.value || (obstacle || push.value ? false : undefined)}
        disabled={!on && Boolean(obstacle)}
        set={(to) => void turn(to)}
      />
      {problem && (
        <li class="push-warning small">
          <Icon name="warn" small />
          <p role="status">{problem}</p>
        </li>
      )}
    </Rows>
  );
}

const types = ['DIRECT', 'GROUP', 'CHANNEL', 'TRIBE', 'PAGE', 'THREAD'] as const satisfies ConversationType[];

function isTypeOffered(type: ConversationType): boolean {
  if (type === 'TRIBE') return hasTribesTab.value;
  return type !== 'PAGE' || offers('followers') || chats.value.some((d) => d.info?.page_of);
}

function Types({ settings: { muted_types: muted = [], mute_mentions } }: { settings: PushSettings }) {
  const turn = (type: ConversationType, on: boolean) =>
    changePushSettings({ muted_types: [...muted.filter((other) => other !== type), ...(on ? [] : [type])] });
  return (
    <>
      <Rows>
        {types.filter(isTypeOffered).map((type) => (
          <Switch key={type} name={strings.types[type]} on={!muted.includes(type)} set={(on) => turn(type, on)} />
        ))}
        <Switch
          name={strings.mentions}
          hint={strings.mentionsDescription}
          on={!mute_mentions}
          set={(on) => changePushSettings({ mute_mentions: !on })}
        />
      </Rows>
      <p class="small soft below">{strings.never}</p>
    </>
  );
}

/** The switches for notices about people: the feature that each needs, and the kinds of notices that it controls. */
const peopleSwitches: { key: keyof typeof strings.people; feature: Feature; kinds: PersonNoticeKind[] }[] = [
  { key: 'requests', feature: 'friends', kinds: ['FRIEND_REQUEST'] },
  { key: 'friends', feature: 'friends', kinds: ['FRIEND_ACCEPTED', 'NEW_FRIEND'] },
  { key: 'followers', feature: 'followers', kinds: ['NEW_FOLLOWER', 'FOLLOW_REQUEST'] },
  { key: 'contacts', feature: 'phone_numbers', kinds: ['CONTACT_JOINED'] },
];

function PeopleSwitches({ settings: { muted_people: muted = [] } }: { settings: PushSettings }) {
  const offered = peopleSwitches.filter(({ feature }) => offers(feature));
  if (!offered.length) return null;
  const turn = (kinds: PersonNoticeKind[], on: boolean) =>
    changePushSettings({ muted_people: [...muted.filter((kind) => !kinds.includes(kind)), ...(on ? [] : kinds)] });
  return (
    <>
      <h2>{t.people}</h2>
      <Rows>
        {offered.map(({ key, kinds }) => (
          <Switch
            key={key}
            name={strings.people[key]}
            on={kinds.some((kind) => !muted.includes(kind))}
            set={(on) => turn(kinds, on)}
          />
        ))}
      </Rows>
    </>
  );
}

/** Default quiet hours, in minutes after midnight. */
const night = { quiet_from: 22 * 60, quiet_until: 7 * 60 };
const halfHours = Array.from({ length: 48 }, (_, i) => i * 30);

function QuietHours({
  settings: { quiet_from: from = 0, quiet_until: until = 0, time_zone },
}: {
  settings: PushSettings;
}) {
  const on = from !== until;
  const times = (now: number, other: number) =>
    [...new Set([...halfHours, now])]
      .filter((m) => m !== other)
      .sort((a, b) => a - b)
      .map((minutes) => [minutes, formatTime(new Date(2001, 0, 1, 0, minutes).getTime())] as const);
  const zone = ((on ? time_zone : timeZone()) || 'UTC').replaceAll('_', ' ');
  return (
    <>
      <Switch
        name={strings.quiet}
        hint={strings.quietDescription(zone)}
        on={on}
        set={(to) => changePushSettings(to ? night : { quiet_from: 0, quiet_until: 0 })}
      />
      {on && (
        <Select
          name={strings.from}
          now={from}
          among={times(from, until)}
          set={(quiet_from) => changePushSettings({ quiet_from })}
        />
      )}
      {on && (
        <Select
          name={strings.until}
          now={until}
          among={times(until, from)}
          set={(quiet_until) => changePushSettings({ quiet_until })}
        />
      )}
    </>
  );
}

/** NotificationPreview shows a sample notification with the current preview setting. */
export function NotificationPreview() {
  const preview = push.value?.settings?.preview;
  return (
    <aside class="preview-pane" aria-label={strings.sample}>
      <h2>{strings.sample}</h2>
      <div class="locked">
        <div class="card">
          <Logo />
          <p class="grow">
            <b>{preview === 'NOTHING' ? appName : strings.sampleSender}</b>
            <span class="soft">
              {preview === 'NOTHING' || preview === 'SENDER' ? strings.newMessage : strings.sampleText}
            </span>
          </p>
        </div>
      </div>
    </aside>
  );
}
