// The member list and administration tabs of a group, channel or tribe. The user's rights determine which
// tabs appear.

import { useSignal, type Signal } from '@preact/signals';
import type { GetGroupResponse } from '@kith/sdk/types';
import { Lazy } from '../../ui/lazy.tsx';
import { hasRight, isAdmin } from '../../store/permissions.ts';
import type { Dialog } from '../../store/dialog.ts';
import { formatDuration, formatNumber, t } from '../../i18n/index.ts';
import { Members } from './member-list.tsx';
import { RemovedMembers } from './removed.tsx';
import type { Right } from './rights.ts';
import { Rules } from './rules.tsx';
import { strings } from './strings.ts';
import { usersMay } from '../../store/message-limits.ts';

/** MemberTabs opens on the tab named by `first`, if the user has access to it. `group` comes from useGroup. */
export function MemberTabs({
  dialog: d,
  group,
  first = 'members',
}: {
  dialog: Dialog;
  group: Signal<GetGroupResponse | undefined>;
  first?: string;
}) {
  const chosen = useSignal(first);
  const now = group.value;
  const can = (right: Right) => hasRight(now?.rights, right);
  const channel = d.info?.type === 'CHANNEL';
  const parts = Object.entries({
    members: channel ? (isAdmin(d) ? t.subscribersTitle : t.admins) : t.membersTitle,
    requests:
      can('APPROVE') &&
      (now?.requests || now?.join_rule === 'BY_REQUEST' || chosen.value === 'requests') &&
      strings.parts.requests,
    links: (can('INVITE') || can('APPROVE')) && strings.parts.links,
    roles: can('MANAGE_ROLES') && usersMay('change_profiles') && strings.parts.roles,
    rules: can('CHANGE_SETTINGS') && strings.parts.permissions,
    removed: can('BAN') && t.removedTitle,
    log: can('SEE_LOG') && strings.parts.log,
  }).filter(([, name]) => name);
  const part = parts.some(([p]) => p === chosen.value) ? chosen.value : 'members';
  return (
    <>
      {parts.length === 1 ? (
        <h2>{parts[0]![1]}</h2>
      ) : (
        <div class="tabs section-tabs" role="group" aria-label={t.whatToShow}>
          {parts.map(([p, name]) => (
            <button
              key={p}
              aria-pressed={part === p}
              onClick={() => {
                chosen.value = p;
              }}
            >
              {name}
              {p === 'requests' && now?.requests ? <span class="badge">{formatNumber(now.requests)}</span> : null}
            </button>
          ))}
        </div>
      )}
      {part === 'members' && <Members dialog={d} group={now} />}
      {part === 'members' && now?.originals_kept_ms ? (
        <p class="small soft below">{strings.originals(formatDuration(now.originals_kept_ms / 1000))}</p>
      ) : null}
      {part === 'requests' && (
        <Lazy load={() => import('./requests.tsx')} name="JoinRequests" props={{ group: now! }} />
      )}
      {part === 'links' && (
        <Lazy load={() => import('./invite-links.tsx')} name="InviteLinks" props={{ group: now! }} />
      )}
      {part === 'roles' && <Lazy load={() => import('./roles.tsx')} name="CustomRoles" props={{ group: now! }} />}
      {part === 'rules' && <Rules dialog={d} group={group} />}
      {part === 'removed' && <RemovedMembers conversation={d.conversation_id!} />}
      {part === 'log' && (
        <Lazy load={() => import('./admin-log.tsx')} name="AdminLog" props={{ conversation: d.conversation_id! }} />
      )}
    </>
  );
}
