// The "Import a chat" sheet: choosing an export, and resolving its date format. The later steps have their own modules.

import { useSignal } from '@preact/signals';
import { KithError } from '../../api/socket.ts';
import { openFilePicker, openFolderPicker } from '../../components/file-picker.ts';
import { formatBytes, t } from '../../i18n/index.ts';
import { unfinishedImports } from '../../store/imports.ts';
import { Icon } from '../../ui/icons.tsx';
import { closeSheet, openSheet, Sheet } from '../../ui/sheet.tsx';
import { convert } from './convert.ts';
import { dismissImport, isActive, job } from './job.ts';
import { labels } from './labels.ts';
import { Preview } from './preview.tsx';
import { JobStep, percentDone } from './progress.tsx';
import { maxChatBytes, openSource, SourceError, type Source } from './source.ts';
import { formatDay, Step, Warning } from './step.tsx';
import { strings } from './strings.ts';
import { dateExample, type DateExample, type DateOrder, type Transcript } from './transcript.ts';
import { openUnfinished } from './unfinished.tsx';

/** An example date is looked for in this many bytes at the start of a chat. */
const exampleBytes = 64 << 10;

type Stage =
  | { at: 'pick'; error?: string }
  | { at: 'reading' }
  | { at: 'dates'; source: Source; example: DateExample }
  | { at: 'preview'; source: Source; transcript: Transcript };

/** openImport starts a new import, unless one is running. */
export function openImport() {
  if (job.value && !isActive(job.value)) dismissImport();
  openSheet(ImportSheet);
}

const ImportSheet = () => (
  <Sheet title={labels.importChat}>{job.value ? <JobStep job={job.value} /> : <Setup />}</Sheet>
);

function Setup() {
  const stage = useSignal<Stage>({ at: 'pick' });
  const load = async (source: Source | Promise<Source>, order?: DateOrder) => {
    stage.value = { at: 'reading' };
    stage.value = await read(source, order).catch((error): Stage => ({ at: 'pick', error: describe(error) }));
  };
  const back = () => {
    stage.value = { at: 'pick' };
  };
  const now = stage.value;
  switch (now.at) {
    case 'pick':
      return <Pick error={now.error} take={(files) => void load(openSource(files))} />;
    case 'reading':
      return <Reading />;
    case 'dates':
      return <Dates example={now.example} choose={(order) => void load(now.source, order)} back={back} />;
    case 'preview':
      return <Preview source={now.source} transcript={now.transcript} back={back} />;
  }
}

async function read(opening: Source | Promise<Source>, order?: DateOrder): Promise<Stage> {
  const source = await opening;
  const chat = await source.chat.read();
  try {
    const transcript = await convert(chat, source.filename, order);
    return transcript.messages.length ? { at: 'preview', source, transcript } : { at: 'pick', error: strings.empty };
  } catch (error) {
    if ((error as KithError).reason !== 'ambiguous_date_order') throw error;
    return { at: 'dates', source, example: dateExample(await chat.slice(0, exampleBytes).text()) };
  }
}

function describe(error: unknown): string {
  if (error instanceof KithError) return strings.errors[error.reason ?? ''] ?? error.message;
  if (!(error instanceof SourceError)) return strings.problems.damaged;
  if (error.problem === 'chatTooLarge') return strings.chatTooLarge(formatBytes(maxChatBytes));
  return strings.problems[error.problem];
}

function Pick({ error, take }: { error?: string; take(files: File[]): void }) {
  const buttons = (
    <>
      <button class="button" onClick={() => openFolderPicker(take)}>
        {strings.chooseFolder}
      </button>
      <button class="button main" onClick={() => openFilePicker('', true, take)}>
        {strings.chooseFile}
      </button>
    </>
  );
  return (
    <Step buttons={buttons}>
      {error && <Warning>{error}</Warning>}
      <p>{strings.intro}</p>
      <section>
        <h3>WhatsApp</h3>
        <p class="small soft">{strings.whatsApp}</p>
      </section>
      <section>
        <h3>Telegram</h3>
        <p class="small soft">{strings.telegram}</p>
      </section>
      <p class="small soft">{strings.privacy}</p>
    </Step>
  );
}

function Reading() {
  const cancel = (
    <button class="button" onClick={closeSheet}>
      {t.cancel}
    </button>
  );
  return (
    <Step buttons={cancel}>
      <label>
        {strings.reading}
        <progress />
      </label>
    </Step>
  );
}

function Dates({ example, choose, back }: { example: DateExample; choose(order: DateOrder): void; back(): void }) {
  const buttons = (
    <button class="button" onClick={back}>
      {t.back}
    </button>
  );
  return (
    <Step buttons={buttons}>
      <h3>{strings.whichDate(example.text)}</h3>
      <p class="small soft">{strings.whichDateHint}</p>
      {example.readings.map(({ order, at }) => (
        <button key={order} class="button" onClick={() => choose(order)}>
          {formatDay(at)}
        </button>
      ))}
    </Step>
  );
}

/** ImportBanner leads back to an import whose sheet is closed, or that was interrupted. */
export function ImportBanner() {
  const now = job.value;
  if (!now) return <UnfinishedBanner />;
  return (
    <aside aria-label={labels.importChat}>
      <p class="banner import-banner">
        <Icon name="take" small />
        <span class="grow truncate">
          {strings.states[now.state]} {now.state === 'running' && percentDone(now)}
        </span>
        <button class="button little" aria-haspopup="dialog" onClick={() => openSheet(ImportSheet)}>
          {strings.show}
        </button>
        <button class="icon" aria-label={t.close} disabled={isActive(now)} onClick={dismissImport}>
          <Icon name="x" small />
        </button>
      </p>
    </aside>
  );
}

function UnfinishedBanner() {
  const [first] = unfinishedImports.value;
  if (!first) return null;
  return (
    <aside aria-label={labels.importChat}>
      <p class="banner import-banner">
        <Icon name="warn" small />
        <span class="grow truncate">
          {strings.notFinished} · <bdi>{first.name}</bdi>
        </span>
        <button class="button little" aria-haspopup="dialog" onClick={() => openUnfinished(first.conversation)}>
          {strings.show}
        </button>
      </p>
    </aside>
  );
}
