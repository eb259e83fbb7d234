// The files page: the largest consumers of file storage.

import { useEffect } from 'preact/hooks';
import { apiRequest, noPolling, tenant, useEndpoint } from './api.ts';
import { formatBytes, formatDay, formatNumber } from './metrics.ts';
import { Card, confirmation, Page, PropertyList, showToast, Table, UserLink } from './components.tsx';

/** Sizes are in bytes, and each list starts with its largest item. */
interface FileUsage {
  free_bytes: number;
  tenant: string;
  tenants: { name: string; bytes: number }[];
  accounts: { id: string; bytes: number; bot_bytes: number; evidence_bytes: number }[];
  evidence_bytes: number;
  encrypted_bytes: number;
  encrypted: { id: string; bytes: number; expires: string }[];
}

const kept = 'Messages, profile photos and the evidence of reports are kept. This can’t be undone.';
const evidenceWarning =
  'Reviewers lose these files, even in open cases. Files under a legal hold are kept. This can’t be undone.';
const mebibyte = 1 << 20;

/** Files does not poll, because each request scans the tenant's accounts and is audited. */
export function Files() {
  // If the address names no tenant, the server picks the largest.
  const query = useEndpoint<FileUsage>('files/usage', { tenant: location.search.slice(1) }, noPolling);
  const largest = query.answer?.tenant;
  useEffect(() => {
    if (largest && largest !== tenant.value) location.replace(`?${largest}#/files`);
  }, [largest]);
  const remove = (which: object) =>
    void apiRequest<{ files: number; bytes: number }>('files/remove', { tenant: tenant.value, ...which })
      .then(
        (removed) => showToast(`Files removed: ${formatNumber(removed.files)} (${formatBytes(removed.bytes)}).`),
        (error: Error) => showToast(error.message),
      )
      .then(query.again);
  const removeButton = (title: string, description: string, which: object) => (
    <button
      class="button little bad"
      onClick={() => {
        confirmation.value = { title, description, button: 'Remove', perform: () => remove(which) };
      }}
    >
      Remove
    </button>
  );
  const freeSpaceButton = (order: 'oldest' | 'largest') => (
    <button
      class="button little bad"
      onClick={() => {
        confirmation.value = {
          title: `Remove the ${order} encrypted files?`,
          description: 'Recipients who haven’t saved these files lose them. This can’t be undone.',
          field: 'Space to free, in MiB',
          button: 'Remove',
          perform: (size) => {
            if (Number(size) > 0) remove({ encrypted: order, bytes: Math.ceil(Number(size) * mebibyte) });
            else showToast('Enter a number, such as 500.');
          },
        };
      }}
    >
      Remove {order}
    </button>
  );
  return (
    <Page
      title="Files"
      description="The largest consumers of file storage. Sizes are what counts toward quotas, including unfinished uploads and encrypted files, so they can exceed the stored size under Storage. Removals are recorded in the audit log."
      query={query}
    >
      {({ free_bytes, tenants, accounts, evidence_bytes, encrypted_bytes, encrypted }) => (
        <>
          <PropertyList
            all={{
              'Free for files': formatBytes(free_bytes),
              [`Encrypted files in ${tenant.value}`]: formatBytes(encrypted_bytes),
              [`Evidence in ${tenant.value}`]: formatBytes(evidence_bytes),
            }}
          />
          <Card title="Largest tenants">
            <Table
              of="Largest tenants"
              rows={tenants.filter((t) => t.bytes > 0)}
              none={['box', 'No files yet.']}
              columns={[
                ['Tenant', (t) => <a href={`?${t.name}#/files`}>{t.name}</a>],
                ['Size', (t) => formatBytes(t.bytes), 'num'],
                ['', (t) => removeButton(`Remove all files of ${t.name}?`, kept, { tenant: t.name, all: true })],
              ]}
            />
          </Card>
          <Card title={`Largest accounts in ${tenant.value}`}>
            <Table
              of="Largest accounts"
              rows={accounts}
              none={['box', 'No files yet.']}
              columns={[
                ['User', (a) => <UserLink id={a.id} />],
                ['Size', (a) => formatBytes(a.bytes), 'num'],
                ['Evidence', (a) => (a.evidence_bytes ? formatBytes(a.evidence_bytes) : '–'), 'num'],
                ['In bots', (a) => (a.bot_bytes ? formatBytes(a.bot_bytes) : '–'), 'num'],
                [
                  '',
                  (a) =>
                    removeButton(
                      `Remove all files of ${a.id}?`,
                      `This includes their bots’ files, stickers and encrypted backups. ${kept}`,
                      { user: a.id },
                    ),
                ],
              ]}
            />
          </Card>
          {evidence_bytes > 0 && (
            <Card title={`Evidence of reports in ${tenant.value}`}>
              <Table
                of="Evidence by uploader"
                rows={[...accounts.filter((a) => a.evidence_bytes > 0), { id: '', evidence_bytes }]}
                none={['box', 'No evidence.']}
                columns={[
                  ['Uploader', (a) => (a.id ? <UserLink id={a.id} /> : 'Everyone')],
                  ['Size', (a) => formatBytes(a.evidence_bytes), 'num'],
                  [
                    '',
                    (a) =>
                      removeButton(`Remove the evidence that ${a.id || 'anyone'} uploaded?`, evidenceWarning, {
                        evidence: true,
                        ...(a.id ? { user: a.id } : { all: true }),
                      }),
                  ],
                ]}
              />
            </Card>
          )}
          <Card title={`Largest encrypted files in ${tenant.value}`}>
            <Table
              of="Largest encrypted files"
              rows={encrypted}
              none={['box', 'No encrypted files.']}
              columns={[
                ['ID', (f) => <code title={f.id}>{f.id.slice(0, 8)}…</code>],
                ['Size', (f) => formatBytes(f.bytes), 'num'],
                ['Expires', (f) => formatDay(f.expires), 'num'],
                ['', (f) => removeButton('Remove this file?', 'This can’t be undone.', { encrypted_id: f.id })],
              ]}
            />
          </Card>
          {encrypted.length > 0 && (
            <div class="action-group">
              {freeSpaceButton('oldest')}
              {freeSpaceButton('largest')}
            </div>
          )}
        </>
      )}
    </Page>
  );
}
