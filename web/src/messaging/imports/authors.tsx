// The authors of imported messages. A member claims a name, and the group's owner confirms or declines the claim.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import type {
  Imported,
  ListImportedAuthorsResponseAuthor as Author,
  ListImportedAuthorsResponseClaim as Claim,
} from '@kith/sdk/types';
import { call, type KithError } from '../../api/socket.ts';
import { throttled } from '../../api/throttle.ts';
import { t } from '../../i18n/index.ts';
import { hasImportJob } from '../../store/imports.ts';
import { enqueue } from '../../store/outbox.ts';
import { dialog, me, nameOf, person } from '../../store/state.ts';
import { onEvent } from '../../store/sync.ts';
import { PersonAvatar } from '../../ui/avatar.tsx';
import { Icon } from '../../ui/icons.tsx';
import { RowLabel } from '../../ui/rows.tsx';
import { closeSheet, confirm, openSheet, Sheet } from '../../ui/sheet.tsx';
import { Step, Warning } from './step.tsx';
import { strings } from './strings.ts';
import { openUnfinished } from './unfinished.tsx';
import { labels } from './labels.ts';

const changes = ['ImportClaimsChanged', 'ImportChanged', 'AccessChanged'];

interface Authors {
  authors: Author[];
  claims: Claim[];
  hasMore?: boolean;
  isImporting?: boolean;
  error?: string;
}

async function fetchAuthors(conversation_id: number, pages: number): Promise<Authors> {
  const all: Authors = { authors: [], claims: [], hasMore: true };
  let cursor: string | undefined;
  for (let n = 0; n < pages && all.hasMore; n++) {
    const page = await call('Imports.Authors', { conversation_id, cursor });
    all.authors.push(...(page.authors ?? []));
    all.claims.push(...(page.claims ?? []));
    all.isImporting = page.in_progress;
    cursor = page.cursor;
    all.hasMore = Boolean(cursor);
  }
  return all;
}

/** useAuthors fetches the first pages of a group's imported authors, and refetches them after changes. */
function useAuthors(conversation: number, pages = 1): Authors | undefined {
  const list = useSignal<Authors | undefined>(undefined);
  useEffect(() => {
    let latest = 0;
    const refresh = async () => {
      const turn = ++latest;
      const failed = ({ message }: KithError) => ({ authors: [], claims: [], error: message });
      const fetched = await fetchAuthors(conversation, pages).catch(failed);
      if (turn === latest) list.value = fetched;
    };
    void refresh();
    const stop = onEvent((event) => {
      if (event.type === 'Connected' || (event.conversation === conversation && changes.includes(event.type)))
        throttled(refresh);
    });
    return () => {
      latest++;
      stop();
    };
  }, [conversation, pages]);
  return list.value;
}

const isOwner = (conversation: number) => dialog(conversation)?.info?.role === 'OWNER';

/** ignore handles a failed command, whose error the outbox shows in a toast. */
const ignore = () => {};

export const openAuthors = (conversation: number) => openSheet(() => <AuthorList conversation={conversation} />);

export const openAuthor = (conversation: number, { author, author_name }: Imported) =>
  openSheet(() => <AuthorSheet conversation={conversation} author={{ author, name: author_name }} />);

/** ClaimsBar tells a group's owner about an unfinished import, or else about pending claims. */
export function ClaimsBar({ conversation }: { conversation: number }) {
  const list = useAuthors(conversation);
  const pending = list?.claims.length;
  if (list?.isImporting && !hasImportJob.value) {
    return (
      <button class="chat-notice threads-bar small" aria-haspopup="dialog" onClick={() => openUnfinished(conversation)}>
        <Icon name="warn" small />
        {strings.notFinished}
      </button>
    );
  }
  if (!pending) return null;
  return (
    <button class="chat-notice threads-bar small" aria-haspopup="dialog" onClick={() => openAuthors(conversation)}>
      <Icon name="people" small />
      {strings.pendingClaims(pending)}
    </button>
  );
}

function AuthorList({ conversation }: { conversation: number }) {
  const pages = useSignal(1);
  const list = useAuthors(conversation, pages.value);
  const { authors = [], claims = [], hasMore, error } = list ?? {};
  const status = ({ author, user_id }: Author) => {
    if (user_id) return user_id === me.value ? t.you : nameOf(person(user_id));
    return claims.some((claim) => claim.author === author) && strings.awaitingOwner;
  };
  const open = (author: Author) =>
    openSheet(() => <AuthorSheet conversation={conversation} author={author} back={() => openAuthors(conversation)} />);
  return (
    <Sheet title={labels.importedAuthors}>
      <Step>
        {error && <Warning>{error}</Warning>}
        {isOwner(conversation) &&
          claims.map((claim) => <ClaimCard key={claim.user_id} conversation={conversation} claim={claim} />)}
        {list && !error && <p class="small soft">{authors.length ? strings.authorsHint : strings.noAuthors}</p>}
        {authors.length > 0 && (
          <ul class="rows people">
            {authors.map((author) => (
              <li key={author.author}>
                <button class="wide" aria-haspopup="dialog" onClick={() => open(author)}>
                  <PersonAvatar id={author.user_id ?? ''} importedName={author.name} size={36} />
                  <RowLabel
                    name={author.name ?? ''}
                    hint={[strings.count(author.messages ?? 0), status(author)].filter(Boolean).join(' · ')}
                  />
                  <Icon name="next" small />
                </button>
              </li>
            ))}
          </ul>
        )}
        {hasMore && (
          <button class="button" onClick={() => pages.value++}>
            {strings.showMore}
          </button>
        )}
      </Step>
    </Sheet>
  );
}

function ClaimCard({ conversation, claim }: { conversation: number; claim: Claim }) {
  const { author, name = '', user_id = '' } = claim;
  const busy = useSignal(false);
  const claimant = person(user_id);
  const decide = async (confirmed: boolean) => {
    const request = { conversation_id: conversation, author, user_id, confirm: confirmed };
    busy.value = true;
    await enqueue('Imports.DecideClaim', request).catch(ignore);
    busy.value = false;
  };
  return (
    <section class="import-claim">
      <PersonAvatar id={user_id} size={36} />
      <p>
        <b dir="auto">{nameOf(claimant)}</b> {claimant.username && <span class="soft">@{claimant.username}</span>}
        <br />
        <span class="small soft">{strings.claimedBy(name)}</span>
      </p>
      <footer>
        <button class="button" disabled={busy.value} onClick={() => void decide(false)}>
          {t.decline}
        </button>
        <button class="button main" disabled={busy.value} onClick={() => void decide(true)}>
          {strings.confirm}
        </button>
      </footer>
    </section>
  );
}

interface AuthorProps {
  conversation: number;
  author: Author;
  back?(): void;
}

function AuthorSheet({ conversation: conversation_id, author: initial, back = closeSheet }: AuthorProps) {
  const list = useAuthors(conversation_id);
  const { author, name = '', user_id } = list?.authors.find((other) => other.author === initial.author) ?? initial;
  const owns = isOwner(conversation_id);
  const isPending = list?.claims.some((claim) => claim.author === author && claim.user_id === me.value);
  const busy = useSignal(false);
  const claim = async (claimed = 0) => {
    busy.value = true;
    const reply = await enqueue('Imports.Claim', { conversation_id, author: claimed }).catch(ignore);
    busy.value = false;
    if (reply?.confirmed) back();
  };
  const remove = () =>
    confirm(strings.deleteAuthor, strings.deleteAuthorHint(name), t.delete, () => {
      enqueue('Imports.DeleteAuthor', { conversation_id, author }).catch(ignore);
    });
  const buttons = (
    <>
      {(owns || user_id === me.value) && (
        <button class="button bad" onClick={remove}>
          {strings.deleteAuthor}
        </button>
      )}
      {!user_id && (
        <button
          class={isPending ? 'button' : 'button main'}
          disabled={busy.value || !list || Boolean(list.error)}
          onClick={() => void claim(isPending ? 0 : author)}
        >
          {isPending ? strings.withdraw : strings.claim}
        </button>
      )}
    </>
  );
  return (
    <Sheet title={labels.importedAuthor}>
      <Step buttons={buttons}>
        <p class="import-author">
          <PersonAvatar id={user_id ?? ''} importedName={name} />
          <b dir="auto">{name}</b>
        </p>
        {list?.error && <Warning>{list.error}</Warning>}
        <p>{user_id ? strings.confirmedAs(nameOf(person(user_id))) : strings.notAnAccount}</p>
        {!user_id && (
          <p class="small soft" role="status">
            {isPending ? strings.claimSent : owns ? strings.ownerClaimHint : strings.claimHint}
          </p>
        )}
      </Step>
    </Sheet>
  );
}
