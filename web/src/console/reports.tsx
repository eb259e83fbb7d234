// Reports that no moderator can decide alone, and what the operator does about them.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import type { ReportCaseItem } from '../api/types.gen.ts';
import { extractText } from '../tribes/extract-text.ts';
import { apiRequest, noPolling, tenant, useQuery } from './api.ts';
import { formatDateTime } from './metrics.ts';
import { Card, confirmation, PropertyList, Page, Table, showToast, usePages, UserLink } from './components.tsx';
import { AuditNotice } from './users.tsx';

const viewOnceNote = 'A picture that opens once. There is no copy of it.';

interface ConversationInfo {
  id: number;
  type: string;
  name?: string;
  size: number;
}
interface OpenCase {
  conversation: number;
  case: number;
  kind: string;
  severe: boolean;
  since: string;
  place?: ConversationInfo;
}
interface CaseRef {
  tenant: string;
  conversation: number;
  case: number;
}

const kinds: Record<string, string> = {
  post: 'A post',
  comment: 'A comment',
  message: 'A message in a group',
  person: 'A member',
  album_item: 'An item of an album',
  tribe: 'A whole tribe',
  page: 'A whole page',
};
const reasons: Record<string, string> = {
  RULES: 'Against the rules of the tribe',
  SPAM: 'Spam',
  HARASSMENT: 'Harassment',
  HATE: 'Hate',
  VIOLENCE: 'Violence',
  SEXUAL: 'Sexual content',
  CHILD_SAFETY: 'Danger to a child',
  ILLEGAL: 'Illegal',
  PRIVACY: 'Private information',
  OTHER: 'Something else',
};

const ConversationLabel = ({ place }: { place?: ConversationInfo }) =>
  place ? (
    <a href={`#/conversations/${place.id}`}>
      <bdi>{place.name || `A ${place.type}`}</bdi>
    </a>
  ) : (
    <>–</>
  );

export function Reports() {
  const [after, pages] = usePages<string>('');
  const says = 'About tribes themselves, their owners and pages, and what is grave or was handed over by moderators.';
  return (
    <Page
      title="Reports"
      says={says}
      asked={useQuery<{ items: OpenCase[]; next?: string }>('reports', { tenant: tenant.value, after }, noPolling)}
    >
      {(page) => (
        <>
          <Card>
            <Table
              of="Reports"
              rows={page.items}
              none={['flag', 'No report waits for you.']}
              columns={[
                [
                  'About',
                  (w) => (
                    <>
                      <a href={`#/reports/${w.conversation}-${w.case}`}>{kinds[w.kind]}</a>{' '}
                      {w.severe && <span class="chip bad">Grave</span>}
                    </>
                  ),
                ],
                ['In', (w) => <ConversationLabel place={w.place} />, 'long'],
                ['Since', (w) => formatDateTime(w.since), 'num'],
              ]}
            />
          </Card>
          {pages(page)}
        </>
      )}
    </Page>
  );
}

export function Report({ id }: { id: string }) {
  const [conversation = 0, number = 0] = id.split('-').map(Number);
  const which = { tenant: tenant.value, conversation, case: number };
  const asked = useQuery<{ place?: ConversationInfo; files: string[]; item: ReportCaseItem }>(
    'reports/case',
    which,
    noPolling,
  );
  return (
    <Page
      title="Report"
      says={
        <>
          As it was when it was first reported. <AuditNotice />
        </>
      }
      asked={asked}
    >
      {({ place, files, item: { about = {}, content, reports = [] } }) => {
        const { texts, addresses } = extractText(content ?? {});
        const shared = content?.shared_post;
        return (
          <>
            <PropertyList
              all={{
                About: kinds[about.kind!.toLowerCase()],
                In: <ConversationLabel place={place} />,
                Accused: <UserLink id={about.accused} />,
                Reports: about.reporters,
                Since: formatDateTime(new Date(about.at!).toISOString()),
                ...(about.removed && { State: 'Removed by moderators' }),
              }}
            />
            {about.kind !== 'PERSON' && (
              <Card title="What was reported">
                <div class="evidence">
                  {!content && <p class="soft">It was forwarded, so there is no copy, and it has been deleted.</p>}
                  {content?.image?.once && <p class="soft">{viewOnceNote}</p>}
                  {shared && (
                    <p class="soft">
                      A link to post {shared.seq} of conversation {shared.conversation_id}.
                    </p>
                  )}
                  {[content?.file?.name, ...texts].map((text) => text && <p dir="auto">{text}</p>)}
                  {addresses.map((address) => (
                    <code>{address}</code>
                  ))}
                  {files.map((file, i) => (
                    <Attachment
                      key={file}
                      which={which}
                      file={file}
                      label={files.length > 1 ? `Open file ${i + 1}` : 'Open the file'}
                      name={content?.file?.name}
                    />
                  ))}
                </div>
              </Card>
            )}
            <Card title="Why">
              <Table
                of="Reasons"
                rows={reports}
                none={['flag', 'Those who have reported it were erased.']}
                columns={[
                  ['Reason', (r) => reasons[r.reason!]],
                  ['Text', (r) => <bdi>{r.text}</bdi>, 'long'],
                ]}
              />
            </Card>
            <CaseActions which={which} about={about} place={place} again={asked.again} />
          </>
        );
      }}
    </Page>
  );
}

function CaseActions({
  which,
  about,
  place,
  again,
}: {
  which: CaseRef;
  about: ReportCaseItem['about'] & {};
  place?: ConversationInfo;
  again: () => void;
}) {
  const back = () => {
    location.hash = '#/reports';
  };
  const action = (
    button: string,
    says: string,
    does: (text: string) => Promise<unknown>,
    then: () => void,
    field?: string,
  ) => (
    <button
      class="button little"
      onClick={() => {
        confirmation.value = {
          title: `${button}?`,
          says,
          field,
          button,
          does: (text) =>
            void does(text).then(
              () => {
                showToast('Done.');
                then();
              },
              (no: Error) => showToast(no.message),
            ),
        };
      }}
    >
      {button}
    </button>
  );
  const decide = (what: string) => (reason: string) => apiRequest('reports/decide', { ...which, do: what, reason });
  const suspend = (reason: string) => apiRequest('user/suspend', { tenant: which.tenant, user: about.accused, reason });
  const tribe = place?.type === 'tribe' && place.size > 0;
  return (
    <div class="asks">
      {about.seq &&
        !about.removed &&
        action(
          'Remove it',
          'It is deleted for everybody, and the report is closed.',
          decide('remove'),
          back,
          'The reason, which its author reads',
        )}
      {about.accused &&
        action(
          'Suspend the accused',
          'Until you reinstate them, they can only get a copy of their data or delete the account.',
          suspend,
          again,
          'The reason, which they read',
        )}
      {tribe &&
        action('Hide the tribe', 'Only its members see it then. Its admins can show it again.', decide('hide'), again)}
      {tribe &&
        action(
          'Dissolve the tribe',
          'Its posts and comments are deleted at once, and its groups dissolved. Nobody can take that back.',
          decide('dissolve'),
          again,
        )}
      {action('Close the report', 'The copy is deleted. Nothing else changes.', decide('dismiss'), back)}
    </div>
  );
}

interface FileChunk {
  kind: string;
  mime: string;
  data: string;
  more: boolean;
}

/** Attachment shows a file only when the operator asks for it: it may be hard to look at. A document is only saved. */
function Attachment({ which, file, label, name }: { which: CaseRef; file: string; label: string; name?: string }) {
  const got = useSignal<{ kind: string; url: string } | undefined>(undefined);
  const busy = useSignal(false);
  const { kind, url } = got.value ?? {};
  useEffect(
    () => () => {
      if (url) URL.revokeObjectURL(url);
    },
    [url],
  );
  const fetchAll = async () => {
    const parts: Blob[] = [];
    for (;;) {
      const piece = await apiRequest<FileChunk>('reports/file', { ...which, ref: file, from: parts.length });
      parts.push(new Blob([Uint8Array.from(atob(piece.data), (c) => c.charCodeAt(0))]));
      if (piece.more) continue;
      got.value = {
        kind: piece.kind,
        url: URL.createObjectURL(
          new Blob(parts, { type: piece.kind === 'document' ? 'application/octet-stream' : piece.mime }),
        ),
      };
      return;
    }
  };
  const open = () => {
    busy.value = true;
    fetchAll()
      .catch((no: Error) => showToast(no.message))
      .finally(() => {
        busy.value = false;
      });
  };
  if (!url)
    return (
      <button class="button little" disabled={busy.value} onClick={open}>
        {label}
      </button>
    );
  return (
    <>
      {kind === 'image' ? (
        // biome-ignore lint/a11y/noRedundantAlt: the content of the image is unknown
        <img src={url} alt="The reported picture" />
      ) : kind === 'video' ? (
        <video src={url} controls />
      ) : (
        kind === 'audio' && <audio src={url} controls />
      )}
      <a class="button little" href={url} download={name ?? file}>
        Save
      </a>
    </>
  );
}
