// Admin settings for member permissions and join rules.

import type { Signal } from '@preact/signals';
import type { GetGroupResponse, Role } from '@kith/sdk/types';
import { Select, Rows, Switch } from '../../ui/rows.tsx';
import type { Dialog } from '../../store/dialog.ts';
import { enqueue } from '../../store/outbox.ts';
import { formatDuration, t } from '../../i18n/index.ts';
import { channelSettings } from '../../slots/details.ts';
import { contentRights, applicableRights } from './rights.ts';
import { strings } from './strings.ts';

/** Slow mode intervals in seconds, as in Telegram. */
const slowModeIntervals = [0, 5, 10, 30, 60, 300, 900, 3600];

export function Rules({ dialog: d, group }: { dialog: Dialog; group: Signal<GetGroupResponse | undefined> }) {
  const conversation_id = d.conversation_id!;
  const now = group.value!;
  const channel = now.type === 'CHANNEL';
  const show = (what: Partial<GetGroupResponse>, request: Promise<unknown>) => {
    group.value = { ...now, ...what };
    request.catch(() => {
      group.value = now;
    });
  };
  const change = (what: Partial<GetGroupResponse>, request: object = what) =>
    show(what, enqueue('Groups.Change', { conversation_id, ...request }));
  const min: [Role, string][] = [
    ['MEMBER', channel ? t.subscribersTitle : t.everybody],
    ['ADMIN', t.admins],
    ['OWNER', t.onlyOwner],
  ];
  const who = (act: keyof typeof t.mayDo) => (
    <Select
      name={t.mayDo[act]}
      now={now.permissions?.[act] ?? 'MEMBER'}
      among={channel && act === 'send' ? min.slice(1) : min}
      set={(role) => change({ permissions: { ...now.permissions, [act]: role } }, { permissions: { [act]: role } })}
    />
  );
  const withhold = (right: (typeof contentRights)[number]) => (on: boolean) => {
    const withheld = [...(now.permissions?.withheld ?? []).filter((r) => r !== right), ...(on ? [] : [right])];
    change(
      { permissions: { ...now.permissions, withheld } },
      { permissions: { withheld }, withhold_nothing: !withheld.length },
    );
  };
  return (
    <>
      <Rows>
        {who('send')}
        {who('invite')}
        {who('change_info')}
        {who('pin')}
        {now.type === 'GROUP' && (
          <Select
            name={strings.settings.slow_mode_seconds}
            hint={strings.slowModeDescription}
            now={now.slow_mode_seconds ?? 0}
            among={[...new Set([...slowModeIntervals, now.slow_mode_seconds ?? 0])].map(
              (s) => [s, s ? formatDuration(s) : strings.off] as const,
            )}
            set={(slow_mode_seconds) => change({ slow_mode_seconds })}
          />
        )}
        {channel && (
          <Switch
            name={strings.settings.comments}
            hint={strings.commentsDescription}
            on={Boolean(now.comments)}
            set={(on) => show({ comments: on }, enqueue('Channels.Change', { conversation_id, comments: on }))}
          />
        )}
        {channel && (
          <Switch
            name={t.signatures}
            hint={t.signaturesDescription}
            on={Boolean(now.signatures)}
            set={(on) => show({ signatures: on }, enqueue('Channels.Change', { conversation_id, signatures: on }))}
          />
        )}
      </Rows>
      {channel && channelSettings.render(conversation_id)}
      <h2>{strings.membersCan}</h2>
      <Rows>
        {applicableRights(channel ? ['REACT'] : contentRights, now).map((right) => (
          <Switch
            key={right}
            name={strings.rights[right]}
            on={!now.permissions?.withheld?.includes(right)}
            set={withhold(right)}
          />
        ))}
      </Rows>
      {now.type !== 'TRIBE' && (
        <>
          <h2>{t.joining}</h2>
          <Rows>
            <Switch
              name={t.openToAll}
              hint={channel ? t.openChannelDescription : t.openToAllDescription}
              on={now.join_rule === 'OPEN'}
              set={(on) => change({ join_rule: on ? 'OPEN' : now.username ? 'BY_REQUEST' : 'INVITED' })}
            />
            {now.join_rule !== 'OPEN' && (
              <Switch
                name={strings.byRequest}
                hint={strings.byRequestDescription}
                on={now.join_rule === 'BY_REQUEST'}
                set={(on) => change({ join_rule: on ? 'BY_REQUEST' : now.username ? 'OPEN' : 'INVITED' })}
              />
            )}
            {!now.username && !now.encrypted && (
              <Switch
                name={t.oldMessages}
                hint={t.oldMessagesDescription}
                on={!now.history_hidden}
                set={(on) => change({ history_hidden: !on })}
              />
            )}
          </Rows>
        </>
      )}
    </>
  );
}
