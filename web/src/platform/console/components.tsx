// Components shared by the console's pages.

import { signal, useSignal } from '@preact/signals';
import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { Icon, type IconName } from '../../ui/icons.tsx';
import { apiRequest, curl, tenant, type Query } from './api.ts';
import { formatTime, report, type Report } from './metrics.ts';
import { useAction } from '../../store/action.ts';

interface PageProps<T> {
  title: string;
  description?: ComponentChildren;
  tools?: ComponentChildren;
  query: Query<T>;
  children: (answer: T) => ComponentChildren;
}

export function Page<T>({ title, description, tools, query, children }: PageProps<T>) {
  document.title = `${title} · Kith console`;
  const command = curl(report.value.server.socket, query.path, query.body);
  const notices = report.value.notices.filter(
    (n) => location.hash === `#/${n.page}` && (n.tenant ?? tenant.value) === tenant.value,
  );
  const copy = async () => navigator.clipboard.writeText(command);
  return (
    <>
      <header>
        <h1 class="grow">
          <bdi>{title}</bdi>
        </h1>
        {tools}
        <button
          class="button little"
          onClick={() =>
            copy().then(
              () => showToast('Copied. Run it on the server.'),
              () => showToast(command),
            )
          }
        >
          <Icon name="copy" small />
          Copy as curl
        </button>
      </header>
      {description && (
        <p class="lead">
          <span>{description}</span>
        </p>
      )}
      {notices.map((n) => (
        <p class="banner">
          <Icon name="warn" />
          <Notice {...n} />
        </p>
      ))}
      {query.failed && (
        <p class="banner" role="alert">
          <Icon name="warn" />
          {query.failed}
          {query.answer && ' The data below may be out of date.'}
          <button class="button little" onClick={query.again}>
            Try again
          </button>
        </p>
      )}
      {!query.answer && !query.failed && <progress aria-label="Loading" />}
      {query.answer && children(query.answer)}
    </>
  );
}

export const Notice = ({ what, why, since }: Report['notices'][0]) => (
  <span class="grow">
    <b>
      {what}
      {since && `, since ${formatTime(since)}`}.
    </b>{' '}
    {why}
  </span>
);

export const Card = ({
  title,
  beside,
  children,
}: {
  title?: string;
  beside?: ComponentChildren;
  children: ComponentChildren;
}) => (
  <section class="card part">
    {title && (
      <header>
        <h2 class="grow">{title}</h2>
        {beside}
      </header>
    )}
    {children}
  </section>
);

/**
 * Column describes a table column. The default kind is short text. An empty name marks a column of action
 * buttons.
 */
export type Column<T> = [name: string, cell: (row: T) => ComponentChildren, kind?: 'num' | 'long'];

export function Table<T>({
  of,
  rows,
  columns,
  none,
}: {
  of: string;
  rows: T[];
  columns: Column<T>[];
  none: [IconName, string];
}) {
  if (!rows.length)
    return (
      <div class="empty-state">
        <Icon name={none[0]} />
        <p class="soft">{none[1]}</p>
      </div>
    );
  // A phone has room for three short columns. A wider table shows each row as a block there.
  const stacked = columns.length > 3 || (columns.length > 2 && columns.some(([, , kind]) => kind === 'long'));
  return (
    <div class={stacked ? 'table-scroll stacked' : 'table-scroll'} role="group" aria-label={of} tabIndex={0}>
      <table>
        <thead>
          <tr>
            {columns.map(([name, , kind = 'short']) => (
              <th class={kind}>{name || <span class="sr">Action</span>}</th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((row) => (
            <tr>
              {columns.map(([name, cell, kind = 'short'], i) =>
                i ? (
                  <td class={kind} data-column={name}>
                    {cell(row)}
                  </td>
                ) : (
                  <th class={kind} scope="row">
                    {cell(row)}
                  </th>
                ),
              )}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

export const PropertyList = ({ all }: { all: Record<string, ComponentChildren> }) => (
  <dl class="card part facts">
    {Object.entries(all).map(([name, value]) => (
      <div>
        <dt>{name}</dt>
        <dd>{value}</dd>
      </div>
    ))}
  </dl>
);

export const Tabs = ({
  all,
  now,
  choose,
}: {
  all: Record<string, string>;
  now: string;
  choose: (key: string) => void;
}) => (
  <div class="tabs">
    {Object.entries(all).map(([key, name]) => (
      <button type="button" aria-pressed={key === now} onClick={() => choose(key)}>
        {name}
      </button>
    ))}
  </div>
);

/** InputForm is a form with one text field and a submit button. */
export function InputForm({
  field,
  optional,
  button,
  perform,
}: {
  field: string;
  optional?: boolean;
  button: string;
  perform: (text: string) => unknown;
}) {
  const text = useSignal('');
  const { busy, handler } = useAction();
  const send = handler(() => perform(text.value.trim()));
  return (
    <form class="action-group" onSubmit={send}>
      <label class="field">
        <input
          required={!optional}
          autocomplete="off"
          spellcheck={false}
          placeholder={field}
          aria-label={field}
          value={text.value}
          onInput={(e) => {
            text.value = e.currentTarget.value;
          }}
        />
      </label>
      <button class="button main" disabled={busy}>
        {button}
      </button>
    </form>
  );
}

/** useFilter returns a search field and a predicate that matches rows against its text. */
export function useFilter(): [ComponentChildren, (row: object) => boolean] {
  const text = useSignal('');
  const wanted = text.value.trim().toLowerCase();
  return [
    <label class="field">
      <Icon name="search" small />
      <input
        type="search"
        placeholder="Filter"
        aria-label="Filter"
        onInput={(e) => {
          text.value = e.currentTarget.value;
        }}
      />
    </label>,
    (row) => JSON.stringify(Object.values(row)).toLowerCase().includes(wanted),
  ];
}

export interface ResultPage<T> {
  items: T[];
  next?: number;
}

/**
 * usePager returns the current page's cursor, a function that renders the Previous and Next buttons, and a
 * function that goes to the first page.
 */
export function usePager<At = number>(first = 0 as At): [At, (page: { next?: At }) => ComponentChildren, () => void] {
  const before = useSignal<At[]>([]);
  const now = before.value;
  return [
    now.at(-1) ?? first,
    ({ next }) =>
      Boolean(next || now.length) && (
        <div class="action-group">
          <button
            class="button little"
            disabled={!now.length}
            onClick={() => {
              before.value = now.slice(0, -1);
            }}
          >
            Previous
          </button>
          <button
            class="button little"
            disabled={!next}
            onClick={() => {
              before.value = [...now, next!];
            }}
          >
            Next
          </button>
        </div>
      ),
    () => {
      before.value = [];
    },
  ];
}

export const toUser = (id: string) => `#/users/${encodeURIComponent(id)}`;
export const UserLink = ({ id }: { id?: string }) =>
  id ? (
    <a href={toUser(id)}>
      <bdi>{id}</bdi>
    </a>
  ) : (
    <>–</>
  );
export const ConversationLink = ({ id }: { id: number | string }) => <a href={`#/conversations/${id}`}>{id}</a>;

const told = signal('');
const toldFor = 6000;
let forget = 0;

export function showToast(what: string) {
  told.value = what;
  clearTimeout(forget);
  forget = self.setTimeout(() => {
    told.value = '';
  }, toldFor);
}

/** runAction sends an admin request, and shows `done` or the error in a toast. */
export const runAction = (path: string, body: object, done: string) =>
  apiRequest(path, body).then(
    () => showToast(done),
    (error: Error) => showToast(error.message),
  );

interface Confirmation {
  title: string;
  description: string;
  field?: string;
  button: string;
  perform: (text: string) => void;
}

/** The open confirmation dialog, if any. */
export const confirmation = signal<Confirmation | undefined>(undefined);

/** Overlays renders the confirmation dialog and toasts. */
export const Overlays = () => (
  <>
    {confirmation.value && <ConfirmDialog {...confirmation.value} />}
    <div class="toast" role="status">
      {told.value && <p class="card">{told.value}</p>}
    </div>
  </>
);

function ConfirmDialog({ title, description, field, button, perform }: Confirmation) {
  const box = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => box.current!.showModal(), []);
  const close = () => {
    confirmation.value = undefined;
  };
  return (
    <dialog class="modal card" ref={box} aria-label={title} onClose={close}>
      <header class="bar">
        <h2 class="grow truncate">{title}</h2>
      </header>
      <form class="form" method="dialog" onSubmit={(e) => perform(e.currentTarget.querySelector('input')?.value ?? '')}>
        <p class="soft">{description}</p>
        {field && (
          <label class="field">
            <input required placeholder={field} aria-label={field} />
          </label>
        )}
        <div class="form-actions">
          <button type="button" class="button" onClick={() => box.current!.close()}>
            Cancel
          </button>
          <button class="button bad">{button}</button>
        </div>
      </form>
    </dialog>
  );
}
