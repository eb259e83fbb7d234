// The admin log, which lists member and moderator actions from the last 48 hours.

import { useSignal } from '@preact/signals';
import { call } from '../../api/socket.ts';
import type { AdminLogEntry, Content } from '@kith/sdk/types';
import { PersonAvatar } from '../../ui/avatar.tsx';
import { Select, Rows } from '../../ui/rows.tsx';
import { Skeleton } from '../../ui/skeleton.tsx';
import { fullPreviewText } from '../../components/text/preview.ts';
import { nameOf, person } from '../../store/state.ts';
import { formatShortTime, formatDuration, formatDateTime, t } from '../../i18n/index.ts';
import { rightNames, roleSummary } from './moderation.tsx';
import { strings } from './strings.ts';
import { usePagedQuery } from '../../store/queries.ts';

type ActionKind = keyof typeof strings.acts;
type Filter = keyof typeof strings.filters;

const filters: Record<Filter, ActionKind[]> = {
  all: [],
  people: ['JOINED', 'LEFT', 'REMOVED', 'REQUEST_DECLINED'],
  sanctions: [
    'BANNED',
    'UNBANNED',
    'RESTRICTED',
    'ALL_DELETED',
    'COMMENT_DELETED',
    'ALBUM_ITEM_REMOVED',
    'REPORT_DECIDED',
  ],
  roles: ['RANK_CHANGED', 'ROLE_CREATED', 'ROLE_CHANGED', 'ROLE_DELETED', 'ROLE_GIVEN', 'ROLE_TAKEN', 'TITLE_SET'],
  settings: ['SETTING_CHANGED', 'LINK_CREATED', 'LINK_REVOKED'],
  messages: ['EDITED', 'DELETED', 'ALL_DELETED', 'PINNED', 'UNPINNED'],
};

export function AdminLog({ conversation }: { conversation: number }) {
  const filter = useSignal<Filter>('all');
  return (
    <>
      <p class="small soft above">{strings.logDescription}</p>
      <Rows>
        <Select
          name={strings.show}
          now={filter.value}
          among={Object.entries(strings.filters) as [Filter, string][]}
          set={(to) => {
            filter.value = to;
          }}
        />
      </Rows>
      <LogEntries key={filter.value} conversation={conversation} kinds={filters[filter.value]} />
    </>
  );
}

function LogEntries({ conversation: conversation_id, kinds }: { conversation: number; kinds: ActionKind[] }) {
  const { items, end, whole } = usePagedQuery(
    async (cursor) => {
      const { acts = [], cursor: next } = await call('Groups.AdminLog', { conversation_id, kinds, cursor, limit: 50 });
      return { items: acts, cursor: next };
    },
    (page) => page.items,
    undefined,
    (item) => item,
    { showsRefusal: true },
  );
  return (
    <>
      {whole && !items.value?.length ? (
        <p class="soft below">{strings.emptyLog}</p>
      ) : (
        <ul class="card rows entries">
          {!items.value?.length && <Skeleton />}
          {items.value?.map((act, i) => (
            <LogEntry key={i} act={act} />
          ))}
        </ul>
      )}
      <div ref={end} />
    </>
  );
}

function LogEntry({ act }: { act: AdminLogEntry }) {
  const what = act.what as ActionKind;
  const [by, who] = [act.by, act.user_id].map((id) => (id ? nameOf(person(id)) : strings.somebody)) as [string, string];
  const setting = what === 'SETTING_CHANGED';
  const sentence = what === 'RESTRICTED' && !act.denies ? strings.lifted : (strings.acts[what] ?? (() => what));
  const [before, after] = setting
    ? [act.from, act.to].map((v) => v && formatSetting(act.name!, v))
    : [act.before, act.after].map((c) => c && wordsOf(c));
  const facts = factsOf(act).filter(Boolean).join(' · ');
  return (
    <li>
      <PersonAvatar id={(what === 'JOINED' || what === 'LEFT' ? act.user_id : act.by) ?? ''} size={36} />
      <div class="grow">
        <p dir="auto">
          {sentence(by, who, (setting && wordFor({ ...strings.settings, ...t.mayDo }, act.name!)) || act.name || '')}
        </p>
        {facts && <p class="small soft">{facts}</p>}
        {before && (
          <blockquote>
            {what !== 'DELETED' && <b class="small">{strings.before}</b>}
            {before}
          </blockquote>
        )}
        {after && (
          <blockquote>
            {before && <b class="small">{strings.after}</b>}
            {after}
          </blockquote>
        )}
      </div>
      <time class="small soft" title={formatDateTime(act.at!)}>
        {formatShortTime(act.at!)}
      </time>
    </li>
  );
}

function factsOf(act: AdminLogEntry) {
  const until = act.until ? strings.until(formatDateTime(act.until)) : '';
  switch (act.what) {
    case 'JOINED':
      return [wordFor(strings.hows, act.how ?? ''), act.by && act.by !== act.user_id && nameOf(person(act.by))];
    case 'BANNED':
      return [until || strings.forEver];
    case 'RESTRICTED':
      return act.denies ? [roleSummary(act), until || strings.forEver] : [];
    case 'RANK_CHANGED':
      return [act.role === 'OWNER' ? t.owner : act.role === 'ADMIN' ? t.admin : strings.member];
    case 'ROLE_CREATED':
    case 'ROLE_CHANGED':
    case 'ROLE_DELETED':
      return [roleSummary(act)];
    case 'TITLE_SET':
    case 'LINK_CREATED':
    case 'LINK_REVOKED':
    case 'REPORT_DECIDED':
      return [act.name, until];
    default:
      return [];
  }
}

const wordFor = (words: Record<string, string>, key: string) => (Object.hasOwn(words, key) ? words[key] : undefined);

/** formatSetting formats a setting's value for display. */
function formatSetting(setting: string, value: string): string {
  if (setting === 'withheld') return rightNames(value.split(' '));
  if (setting.endsWith('_seconds')) return Number(value) ? formatDuration(Number(value)) : strings.off;
  if (['name', 'username', 'announcement', 'description', 'rules', 'question', 'tags'].includes(setting)) return value;
  return (
    wordFor(
      {
        true: strings.on,
        false: strings.off,
        MEMBER: t.everybody,
        ADMIN: t.admins,
        OWNER: t.onlyOwner,
        ...strings.values,
      },
      value,
    ) ?? value
  );
}

/**
 * wordsOf returns the full text of a logged message. Attachments are deleted with the message and cannot
 * be shown.
 */
const wordsOf = (content: Content) =>
  content.text?.text ??
  ([content.post?.text?.text, content.post?.link?.url].filter(Boolean).join('\n') || fullPreviewText({ content }));
