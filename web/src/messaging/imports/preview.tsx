// Shows what an export contains, and asks for the group's name and for the user's own messages.

import { useMemo } from 'preact/hooks';
import { clearDraft, useDraft } from '../../components/form-drafts.ts';
import { PreviewText } from '../../components/text/bidi.tsx';
import { formatNumber, formatTime, t } from '../../i18n/index.ts';
import { unfinishedImports } from '../../store/imports.ts';
import { me } from '../../store/state.ts';
import { Radio } from '../../ui/rows.tsx';
import { startImport } from './job.ts';
import type { Source } from './source.ts';
import { Counts, Doubtful, formatDay, noteCounts, Step, Warning } from './step.tsx';
import { strings } from './strings.ts';
import { attachmentsOf, authorsOf, isIncomplete, timeRange, type Transcript } from './transcript.ts';

/** The server's default limit on the messages that a user imports in a day. */
const dailyLimit = 40_000;
const sampleMessages = 3;
/** The most active authors are listed. The user can claim another name after the import. */
const maxAuthorsShown = 50;

export function Preview({ source, transcript, back }: { source: Source; transcript: Transcript; back(): void }) {
  const { group, messages, skipped } = transcript;
  const resumed = unfinishedImports.value.find(({ sourceId }) => sourceId === group.source_id);
  const form = `import ${group.source_id}`;
  const name = useDraft(form, 'name', resumed?.name ?? group.name ?? '', true);
  const self = useDraft(form, 'self', resumed?.self ?? '', true);
  const authors = useMemo(() => authorsOf(messages).slice(0, maxAuthorsShown), [messages]);
  const files = useMemo(() => messages.flatMap((message) => attachmentsOf(message.content)), [messages]);
  const missing = useMemo(() => files.filter(({ path }) => !source.find(path)).length, [files]);
  const days = useMemo(() => [...new Set(timeRange(messages).map(formatDay))], [messages]);
  const start = () => {
    const own = self.value ? { key: self.value, userId: me.value } : undefined;
    clearDraft(form);
    void startImport(source, {
      transcript,
      name: name.value.trim(),
      self: own,
      copy: resumed?.copy ?? 1,
      ifExists: resumed ? 'add' : 'ask',
    });
  };
  const choice = (key: string) => ({
    group: 'imported-self',
    on: self.value === key,
    choose() {
      self.value = key;
    },
  });
  const buttons = (
    <>
      <button class="button" onClick={back}>
        {t.back}
      </button>
      <button class="button main" disabled={!name.value.trim()} onClick={start}>
        {resumed ? strings.resume : strings.start}
      </button>
    </>
  );
  return (
    <Step buttons={buttons}>
      <label class="field">
        <input
          placeholder={strings.groupName}
          aria-label={strings.groupName}
          dir="auto"
          disabled={Boolean(resumed)}
          value={name.value}
          onInput={(e) => {
            name.value = e.currentTarget.value;
          }}
        />
      </label>
      <Counts
        title={days.join(' – ')}
        counts={[
          [strings.messages, messages.length],
          [strings.files, files.length - missing],
          [strings.missingFiles, missing],
        ]}
      />
      {files.length > missing && <p class="small soft">{strings.filesAreYours}</p>}
      {isIncomplete(transcript) && <Warning>{strings.incomplete}</Warning>}
      {missing > 0 && <Warning>{strings.missingHint}</Warning>}
      {messages.length > dailyLimit && <Warning>{strings.overLimit(formatNumber(dailyLimit))}</Warning>}
      <div role="radiogroup" aria-label={strings.whichIsYou}>
        <h3>{strings.whichIsYou}</h3>
        <p class="small soft">{strings.whichIsYouHint}</p>
        <ul class="rows">
          {authors.map((author) => (
            <Radio key={author.key} name={author.name} hint={strings.count(author.messages)} {...choice(author.key)} />
          ))}
          <Radio name={strings.nobody} {...choice('')} />
        </ul>
      </div>
      <section>
        <h3>{strings.sample}</h3>
        <ul class="import-sample">
          {messages.slice(0, sampleMessages).map(({ source_id, author, at = 0, content }) => (
            <li key={source_id}>
              <span class="tiny soft">
                <bdi>{author?.name}</bdi> · {formatDay(at)}, {formatTime(at)}
              </span>
              <span class="line-clamp" dir="auto">
                <PreviewText message={{ content }} />
              </span>
            </li>
          ))}
        </ul>
      </section>
      <Counts title={strings.willBeSkipped} counts={noteCounts(skipped)} />
      <Doubtful notes={transcript.doubtful} />
      <Counts title={strings.willBeChanged} counts={noteCounts(transcript.warnings)} />
    </Step>
  );
}
