// The import screen: a preview of an export, the progress of its import, and a summary.

import type { ComponentChildren } from 'preact';
import { useEffect, useMemo, useState } from 'preact/hooks';
import { formatDateTime, formatNumber, t } from '../../i18n/index.ts';
import { strings as peopleStrings } from '../../users/people/strings.ts';
import { RowLabel, Switch } from '../../ui/rows.tsx';
import { closeSheet, openSheet, Sheet } from '../../ui/sheet.tsx';
import { ArchiveError } from './archive.ts';
import { readContents, type Contents } from './contents.ts';
import { Importer, parts, type ItemResult, type Part } from './restore.ts';
import { strings } from './strings.ts';
import './import.css';

/** The summary shows at most this many different errors per part. */
const maxErrorsShown = 3;

export const openImport = (file: File) => openSheet(() => <ImportSheet file={file} />);

function ImportSheet({ file }: { file: File }) {
  const [contents, setContents] = useState<Contents>();
  const [error, setError] = useState('');
  useEffect(() => {
    readContents(file).then(setContents, (e) =>
      setError(strings.problems[e instanceof ArchiveError ? e.problem : 'incomplete']),
    );
  }, [file]);
  return (
    <Sheet title={strings.title}>
      {contents ? (
        <Import contents={contents} />
      ) : (
        <Step buttons={<CancelButton />}>
          {error ? <p role="alert">{error}</p> : <Progress label={strings.checking} />}
        </Step>
      )}
    </Sheet>
  );
}

function Import({ contents }: { contents: Contents }) {
  const controller = useMemo(() => new AbortController(), []);
  const importer = useMemo(() => new Importer(contents, controller.signal), []);
  const available = useMemo(() => parts.filter((part) => importer.count(part)), []);
  const [chosen, setChosen] = useState(available);
  const [stage, setStage] = useState<'preview' | 'running' | 'finished' | 'stopped'>('preview');
  const [results, setResults] = useState<ItemResult[]>([]);
  useEffect(() => () => controller.abort(), []);

  const start = async () => {
    setStage('running');
    try {
      for await (const result of importer.run(chosen)) setResults((earlier) => [...earlier, result]);
      setStage('finished');
    } catch {
      setStage('stopped');
    }
  };

  if (stage === 'preview') return <Preview {...{ contents, available, chosen, setChosen, start }} />;
  if (stage !== 'running') return <Summary status={strings[stage]} results={results} />;
  const total = chosen.reduce((sum, part) => sum + importer.count(part), 0);
  const stop = (
    <button class="button" onClick={() => controller.abort()}>
      {strings.stop}
    </button>
  );
  return (
    <Step buttons={stop}>
      <Progress
        label={strings.progress(formatNumber(results.length), formatNumber(total))}
        value={results.length / total}
      />
    </Step>
  );
}

interface PreviewProps {
  contents: Contents;
  available: Part[];
  chosen: Part[];
  setChosen(chosen: Part[]): void;
  start(): void;
}

function Preview({ contents, available, chosen, setChosen, start }: PreviewProps) {
  const { archive, profile, privacy, posts, unsupportedPosts } = contents;
  const hints: Record<Part, string> = {
    privacy: privacy
      .map(({ act, audience }) => `${peopleStrings.acts[act].name}: ${peopleStrings.audiences[audience].name}`)
      .join('\n'),
    profile: [`${profile?.first_name} ${profile?.last_name ?? ''}`, profile?.gender, profile?.bio]
      .filter(Boolean)
      .join('\n'),
    photo: '',
    posts: strings.postsHint(formatNumber(posts.length)),
  };
  const buttons = (
    <>
      <CancelButton />
      <button class="button main" disabled={!chosen.length} onClick={start}>
        {strings.start}
      </button>
    </>
  );
  return (
    <Step buttons={buttons}>
      <p>{available.length ? strings.preview(formatDateTime(archive.exportedAt)) : strings.empty}</p>
      <ul class="rows">
        {available.map((part) => (
          <Switch
            key={part}
            name={strings.parts[part]}
            hint={hints[part]}
            on={chosen.includes(part)}
            set={(on) => setChosen(on ? [...chosen, part] : chosen.filter((other) => other !== part))}
          />
        ))}
      </ul>
      {unsupportedPosts > 0 && <p class="small soft">{strings.unsupported(formatNumber(unsupportedPosts))}</p>}
      <p class="small soft">{strings.notImported}</p>
    </Step>
  );
}

function Summary({ status, results }: { status: string; results: ItemResult[] }) {
  const done = (
    <button class="button main" onClick={closeSheet}>
      {strings.done}
    </button>
  );
  return (
    <Step buttons={done}>
      <p role="alert">{status}</p>
      <ul class="rows">
        {[...Map.groupBy(results, (result) => result.part)].map(([part, items]) => (
          <li key={part}>
            <RowLabel name={strings.parts[part]} hint={summarize(items)} />
          </li>
        ))}
      </ul>
    </Step>
  );
}

function summarize(items: ItemResult[]) {
  const counts = [...Map.groupBy(items, (item) => item.outcome)].map(
    ([outcome, { length }]) => `${strings.outcomes[outcome]} ${formatNumber(length)}`,
  );
  const errors = [...new Set(items.flatMap((item) => item.error ?? []))];
  return [...counts, ...errors.slice(0, maxErrorsShown)].join('\n');
}

const Step = ({ buttons, children }: { buttons: ComponentChildren; children: ComponentChildren }) => (
  <>
    <div class="form scroll import">{children}</div>
    <footer class="form-actions">{buttons}</footer>
  </>
);

const Progress = ({ label, value }: { label: string; value?: number }) => (
  <label>
    {label}
    <progress value={value} />
  </label>
);

const CancelButton = () => (
  <button class="button" onClick={closeSheet}>
    {t.cancel}
  </button>
);
