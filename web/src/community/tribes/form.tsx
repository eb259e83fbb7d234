// The form for creating or editing a tribe.

import { useSignal } from '@preact/signals';
import { connected, type KithError } from '../../api/socket.ts';
import type { GetTribeResponse, JoinRule } from '@kith/sdk/types';
import { openFilePicker } from '../../components/file-picker.ts';
import { inspectFile } from '../../messaging/files/inspect.ts';
import { useObjectUrl } from '../../messaging/files/common.tsx';
import { enqueueWithFiles } from '../../messaging/files/send.ts';
import { strings as ofFiles } from '../../messaging/files/strings.ts';
import type { Point } from '../../ui/geo.ts';
import { Icon } from '../../ui/icons.tsx';
import { Lazy } from '../../ui/lazy.tsx';
import { Select, Radio, Switch } from '../../ui/rows.tsx';
import { closeSheet, openSheet, Sheet } from '../../ui/sheet.tsx';
import { parseTags } from '../../location/nearby/tags.ts';
import { navigate, toTribe } from '../../route.ts';
import { enqueue, lastError } from '../../store/outbox.ts';
import { t } from '../../i18n/index.ts';
import { Cover } from './common.tsx';
import { submitDraft, useDraft } from '../../components/form-drafts.ts';
import { offers } from '../../store/features.ts';
import { strings } from './strings.ts';
import { capitalize } from '../../i18n/sentence.ts';

export const createTribe = () => openSheet(() => <Form />);
export const editTribe = (tribe: GetTribeResponse) => openSheet(() => <Form old={tribe} />);

/** These match the server's limits. */
const longest = { name: 100, description: 1000, announcement: 512, tags: 320, question: 300, rules: 4000 };

const visibilities = ['PUBLIC', 'LISTED', 'HIDDEN'] as const;
type Visibility = (typeof visibilities)[number];

/** joinRules lists the join rules allowed for each visibility. The first is the default. */
const joinRules: Record<Visibility, Exclude<JoinRule, 'JOIN_RULE_UNSPECIFIED'>[]> = {
  PUBLIC: ['OPEN', 'BY_REQUEST', 'INVITED'],
  LISTED: ['BY_REQUEST', 'INVITED'],
  HIDDEN: ['INVITED'],
};

const fieldsOf = ({
  name = '',
  description = '',
  announcement = '',
  tags = [],
  question = '',
  rules = '',
  home = '',
  visibility = 'HIDDEN',
  join_rule = 'INVITED',
}: GetTribeResponse = {}) => ({
  name,
  description,
  announcement,
  tags: tags.join(', '),
  question,
  rules,
  home,
  visibility: visibility as Visibility,
  join_rule,
});
type Fields = ReturnType<typeof fieldsOf>;

/**
 * save creates or updates a tribe and returns its ID. An update sends only modified fields, because fields
 * require different rights and another admin may have edited the rest.
 */
async function save(
  old: GetTribeResponse | undefined,
  { announcement, ...now }: Fields,
  cover: File | null | undefined,
): Promise<number> {
  const all = {
    ...now,
    name: now.name.trim(),
    description: now.description.trim(),
    question: now.question.trim(),
    rules: now.rules.trim(),
  };
  const [tags, before] = [[...new Set(parseTags(now.tags))], fieldsOf(old)];
  const { tags: retagged, ...changed }: Partial<Fields> = Object.fromEntries(
    Object.entries(all).filter(([key, value]) => value !== before[key as keyof Fields]),
  );
  const conversation_id = old?.conversation_id ?? (await enqueue('Tribes.Create', { ...all, tags })).conversation_id!;
  if (old)
    await enqueue('Tribes.Change', {
      conversation_id,
      ...changed,
      ...(changed.visibility && { join_rule: now.join_rule }),
      ...(retagged !== undefined && { tags: { tags } }),
      ...(cover === null && { cover: '' }),
    });
  if (announcement !== before.announcement)
    await enqueue('Groups.Change', { conversation_id, announcement: announcement.trim() });
  if (cover)
    enqueueWithFiles('Tribes.Change', (add) => ({ conversation_id, cover: add(cover, cover.name, 'image').ref }));
  return conversation_id;
}

function Form({ old }: { old?: GetTribeResponse }) {
  const form = `tribe ${old?.conversation_id ?? 'new'}`;
  const fields = useDraft(form, 'fields', fieldsOf(old), Boolean(old));
  const cover = useDraft<File | null | undefined>(form, 'cover', undefined); // null removes the current cover.
  const [busy, locating, wrong] = [useSignal(false), useSignal(false), useSignal('')];
  const now = fields.value;
  const set = (what: Partial<Fields>) => {
    [fields.value, wrong.value] = [{ ...fields.value, ...what }, ''];
  };
  const submit = async (e: Event) => {
    e.preventDefault();
    if (busy.value) return;
    busy.value = true;
    try {
      const conversation = await submitDraft(form, save(old, now, cover.value));
      closeSheet();
      if (!old) navigate(toTribe(conversation));
    } catch (error) {
      [busy.value, wrong.value, lastError.value] = [false, (error as KithError).message, ''];
    }
  };
  const choose = () =>
    openFilePicker('image/*', false, async ([file]) => {
      if ((await inspectFile(file!)).kind === 'image') cover.value = file;
      else wrong.value = ofFiles.noImage;
    });
  const locate = async (on: boolean, point?: Required<Point>) => {
    locating.value = on;
    if (!on) return set({ home: '' });
    const home = await import('./home-area.ts').then((m) => m.homeArea(point)).catch(() => '');
    if (!locating.value) return; // The user turned the switch off while we were locating.
    set({ home });
    [locating.value, wrong.value] = [false, home ? '' : strings.noFix];
  };
  const field = (key: keyof typeof longest, name: string, rows?: number) => {
    const input = {
      dir: 'auto' as const,
      maxLength: longest[key],
      value: now[key],
      onInput: (e: Event) => set({ [key]: (e.currentTarget as HTMLInputElement).value }),
    };
    const box = rows ? (
      <span class="field tall">
        <textarea rows={rows} {...input} />
      </span>
    ) : (
      <span class="field">
        <input autofocus={key === 'name'} {...input} />
      </span>
    );
    return (
      <label class="labelled">
        <span class="small soft">{name}</span>
        {box}
      </label>
    );
  };
  const covered = cover.value ?? (cover.value === undefined && old?.cover);
  return (
    <Sheet title={old ? strings.editTribe : strings.found}>
      <form class="form scroll create-form" onSubmit={(e) => void submit(e)}>
        <Cover
          tribe={{ ...old, ...(cover.value === null && { cover: undefined }) }}
          instead={useObjectUrl(cover.value ?? undefined)}
        >
          <span class="actions">
            <button type="button" class="button little" onClick={choose}>
              <Icon name="photo" small />
              {covered ? strings.changeCover : strings.addCover}
            </button>
            {covered && (
              <button
                type="button"
                class="button little"
                aria-label={strings.removeCover}
                onClick={() => {
                  cover.value = old?.cover ? null : undefined;
                }}
              >
                <Icon name="bin" small />
              </button>
            )}
          </span>
        </Cover>
        {field('name', t.name)}
        {field('description', t.announcement, 2)}
        {old && field('announcement', strings.announcementField, 2)}
        {field('tags', strings.tags)}
        {field('rules', strings.rulesField, 2)}
        {(!old || old.rights?.includes('CHANGE_SETTINGS')) && (
          <>
            <h3>{strings.whoFinds}</h3>
            <ul class="rows">
              {visibilities.map((v) => (
                <Radio
                  key={v}
                  group="visibility"
                  name={strings.visibilities[v]}
                  hint={
                    v === 'PUBLIC' && offers('public_pages') ? strings.publicOnTheWeb : strings.visibilityDescription[v]
                  }
                  on={now.visibility === v}
                  choose={() => set({ visibility: v, join_rule: joinRules[v][0] })}
                />
              ))}
              <Select<JoinRule>
                name={strings.howToJoin}
                now={now.join_rule}
                among={joinRules[now.visibility].map((r) => [r, capitalize(strings.joinedBy[r])])}
                set={now.visibility === 'HIDDEN' ? undefined : (join_rule) => set({ join_rule })}
              />
              {now.join_rule === 'BY_REQUEST' && <li>{field('question', strings.questionField)}</li>}
              <Switch
                name={strings.home}
                hint={strings.homeDescription}
                on={Boolean(now.home) || locating.value}
                set={(on) => void locate(on)}
              />
              {!now.home && (
                <li>
                  <Lazy
                    load={() => import('../../location/towns/picker.tsx')}
                    name="PlacePicker"
                    props={{ choose: (town) => void locate(true, town) }}
                    quiet
                  />
                </li>
              )}
            </ul>
          </>
        )}
        <footer class="form-actions">
          <p class="small error-text grow" role="alert">
            {wrong.value}
          </p>
          <button
            class="button main"
            disabled={!connected.value || locating.value || now.name.trim().length < 2}
            aria-disabled={busy.value}
          >
            {old ? t.save : t.create}
          </button>
        </footer>
      </form>
    </Sheet>
  );
}
