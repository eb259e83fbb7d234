// The admin log: who has done what in the last two days.

import { useSignal } from '@preact/signals';
import { call } from '../api/socket.ts';
import type { AdminLogEntry, Content } from '../api/types.gen.ts';
import { PersonFace } from '../ui/avatar.tsx';
import { Choice, Rows } from '../ui/rows.tsx';
import { Wait } from '../ui/skeleton.tsx';
import { wholeGist } from '../messages/preview.ts';
import { nameOf, person } from '../store/state.ts';
import { brief, lasting, moment, t } from '../i18n/all.ts';
import { named, summary } from './moderation.tsx';
import { usePages } from './pagination.ts';
import { say } from './strings.ts';

type What = keyof typeof say.acts;
type Filter = keyof typeof say.filters;

const filters: Record<Filter, What[]> = {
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
      <p class="small soft above">{say.logSays}</p>
      <Rows>
        <Choice
          name={say.show}
          now={filter.value}
          among={Object.entries(say.filters) as [Filter, string][]}
          set={(to) => {
            filter.value = to;
          }}
        />
      </Rows>
      <Acts key={filter.value} conversation={conversation} kinds={filters[filter.value]} />
    </>
  );
}

function Acts({ conversation: conversation_id, kinds }: { conversation: number; kinds: What[] }) {
  const { items, end, whole } = usePages<AdminLogEntry>(
    async (cursor) => {
      const { acts = [], cursor: next } = await call('Groups.AdminLog', { conversation_id, kinds, cursor, limit: 50 });
      return { items: acts, cursor: next };
    },
    (there, more) => [...there, ...more],
  );
  return (
    <>
      {whole && !items.value?.length ? (
        <p class="soft below">{say.emptyLog}</p>
      ) : (
        <ul class="card rows entries">
          {!items.value?.length && <Wait />}
          {items.value?.map((act, i) => (
            <Act key={i} act={act} />
          ))}
        </ul>
      )}
      <div ref={end} />
    </>
  );
}

function Act({ act }: { act: AdminLogEntry }) {
  const what = act.what as What;
  const [by, who] = [act.by, act.user_id].map((id) => (id ? nameOf(person(id)) : say.somebody)) as [string, string];
  const setting = what === 'SETTING_CHANGED';
  const sentence = what === 'RESTRICTED' && !act.denies ? say.lifted : (say.acts[what] ?? (() => what));
  const [before, after] = setting
    ? [act.from, act.to].map((v) => v && valueOf(act.name!, v))
    : [act.before, act.after].map((c) => c && wordsOf(c));
  const facts = factsOf(act).filter(Boolean).join(' · ');
  return (
    <li>
      <PersonFace id={(what === 'JOINED' || what === 'LEFT' ? act.user_id : act.by) ?? ''} size={36} />
      <div class="grow">
        <p dir="auto">
          {sentence(by, who, (setting && wordFor({ ...say.settings, ...t.mayDo }, act.name!)) || act.name || '')}
        </p>
        {facts && <p class="small soft">{facts}</p>}
        {before && (
          <blockquote>
            {what !== 'DELETED' && <b class="small">{say.before}</b>}
            {before}
          </blockquote>
        )}
        {after && (
          <blockquote>
            {before && <b class="small">{say.after}</b>}
            {after}
          </blockquote>
        )}
      </div>
      <time class="small soft" title={moment(act.at!)}>
        {brief(act.at!)}
      </time>
    </li>
  );
}

function factsOf(act: AdminLogEntry) {
  const until = act.until ? say.until(moment(act.until)) : '';
  switch (act.what) {
    case 'JOINED':
      return [wordFor(say.hows, act.how ?? ''), act.by && act.by !== act.user_id && nameOf(person(act.by))];
    case 'BANNED':
      return [until || say.forEver];
    case 'RESTRICTED':
      return act.denies ? [summary(act), until || say.forEver] : [];
    case 'RANK_CHANGED':
      return [act.role === 'OWNER' ? t.owner : act.role === 'ADMIN' ? t.admin : t.noAdmin];
    case 'ROLE_CREATED':
    case 'ROLE_CHANGED':
    case 'ROLE_DELETED':
      return [summary(act)];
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

/** valueOf says the value of a setting in words. */
function valueOf(setting: string, value: string): string {
  if (setting === 'withheld') return named(value.split(' '));
  if (setting === 'auto_delete_seconds') return Number(value) ? lasting(Number(value)) : say.off;
  if (['name', 'announcement', 'description', 'rules', 'question', 'tags'].includes(setting)) return value;
  return (
    wordFor(
      { true: say.on, false: say.off, MEMBER: t.everybody, ADMIN: t.admins, OWNER: t.onlyOwner, ...say.values },
      value,
    ) ?? value
  );
}

/** wordsOf has all the words of a message. Its files are gone with it. */
const wordsOf = (content: Content) =>
  content.text?.text ??
  ([content.post?.text?.text, content.post?.link?.url].filter(Boolean).join('\n') || wholeGist({ content }));
