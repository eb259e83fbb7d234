// The review queue for reports that require the operator's decision.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import type { ReportCaseItem } from '../api/types.gen.ts';
import { extractText } from '../tribes/extract-text.ts';
import { apiRequest, noPolling, tenant, useQuery } from './api.ts';
import { formatDateTime } from './metrics.ts';
import { Card, confirmation, PropertyList, Page, Table, showToast, usePages, UserLink } from './components.tsx';
import { AuditNotice } from './users.tsx';

const viewOnceNote = 'View-once photo. No copy was saved.';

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
  post: 'Post',
  comment: 'Comment',
  message: 'Group message',
  person: 'Member',
  album_item: 'Album item',
  tribe: 'Tribe',
  page: 'Page',
};
const reasons: Record<string, string> = {
  RULES: 'Breaks tribe rules',
  SPAM: 'Spam',
  HARASSMENT: 'Harassment',
  HATE: 'Hate speech',
  VIOLENCE: 'Violence',
  SEXUAL: 'Sexual content',
  CHILD_SAFETY: 'Child safety',
  ILLEGAL: 'Illegal content',
  PRIVACY: 'Private information',
  OTHER: 'Other',
};

const ConversationLabel = ({ place }: { place?: ConversationInfo }) =>
  place ? (
    <a href={`#/conversations/${place.id}`}>
      <bdi>{place.name || `Unnamed ${place.type}`}</bdi>
    </a>
  ) : (
    <>–</>
  );

export function Reports() {
  const [after, pages] = usePages<string>('');
  const says = 'Reports about tribes, tribe owners and pages, plus severe reports and reports escalated by moderators.';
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
              none={['flag', 'No open reports.']}
              columns={[
                [
                  'Type',
                  (w) => (
                    <>
                      <a href={`#/reports/${w.conversation}-${w.case}`}>{kinds[w.kind]}</a>{' '}
                      {w.severe && <span class="chip bad">Severe</span>}
                    </>
                  ),
                ],
                ['Location', (w) => <ConversationLabel place={w.place} />, 'long'],
                ['Reported', (w) => formatDateTime(w.since), 'num'],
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
          Content is shown as it was when first reported. <AuditNotice />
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
                Type: kinds[about.kind!.toLowerCase()],
                Location: <ConversationLabel place={place} />,
                'Reported user': <UserLink id={about.accused} />,
                Reports: about.reporters,
                Reported: formatDateTime(new Date(about.at!).toISOString()),
                ...(about.removed && { Status: 'Removed by moderators' }),
              }}
            />
            {about.kind !== 'PERSON' && (
              <Card title="Reported content">
                <div class="evidence">
                  {!content && <p class="soft">This forwarded message was deleted. No copy was saved.</p>}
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
                      label={files.length > 1 ? `Open file ${i + 1}` : 'Open file'}
                      name={content?.file?.name}
                    />
                  ))}
                </div>
              </Card>
            )}
            <Card title="Reasons">
              <Table
                of="Reasons"
                rows={reports}
                none={['flag', 'The reporters’ accounts were deleted.']}
                columns={[
                  ['Reason', (r) => reasons[r.reason!]],
                  ['Details', (r) => <bdi>{r.text}</bdi>, 'long'],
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
          'Remove content',
          'This deletes the content for everyone and closes the report.',
          decide('remove'),
          back,
          'Reason (shown to the author)',
        )}
      {about.accused &&
        action(
          'Suspend user',
          'Until reinstated, the user can only export their data or delete their account.',
          suspend,
          again,
          'Reason (shown to the user)',
        )}
      {tribe &&
        action('Hide tribe', 'Only members will see the tribe. Its admins can undo this.', decide('hide'), again)}
      {tribe &&
        action(
          'Delete tribe',
          'This immediately deletes the tribe’s posts, comments and groups. It can’t be undone.',
          decide('dissolve'),
          again,
        )}
      {action('Close report', 'This deletes the saved copy and takes no further action.', decide('dismiss'), back)}
    </div>
  );
}

interface FileChunk {
  kind: string;
  mime: string;
  data: string;
  more: boolean;
}

/**
 * Attachment loads a reported file only on request, because it may be disturbing. Documents are
 * download-only.
 */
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
        <img src={url} alt="Reported image" />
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
