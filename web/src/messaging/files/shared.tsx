// Lists the media, files and links shared in a conversation, newest first.

import type { Signal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call, connected } from '../../api/socket.ts';
import { authorOf, titleOf } from '../../store/titles.ts';
import { useInvalidations, usePagedQuery } from '../../store/queries.ts';
import { Icon } from '../../ui/icons.tsx';
import { remembered } from '../../ui/remembered.ts';
import { SidePanel } from '../../ui/side-panel.tsx';
import { toChat } from '../../route.ts';
import type { Dialog } from '../../store/dialog.ts';
import type { Message } from '@kith/sdk/log';
import { formatShortTime, locale, t } from '../../i18n/index.ts';
import { AudioFile, isAudioFile } from './audio.tsx';
import { refOf } from '../../store/message-content.ts';
import { Document } from './document.tsx';
import { onFileGone } from './fetch.ts';
import { fetchLinkMessages, LinkRow, linksOf } from './shared-links.tsx';
import { slidesOf } from './slides.ts';
import { Tile } from './tile.tsx';
import { Voice } from './voice.tsx';
import { strings } from './strings.ts';

type Kind = keyof typeof strings.kinds;

const kindOf = ({ body: { content } }: Message): Kind | undefined =>
  !refOf(content)?.startsWith('kith-') ? undefined : content?.voice ? 'voice' : content?.file ? 'documents' : 'media';

export function SharedFiles({ dialog: d }: { dialog: Dialog }) {
  const conversation = d.conversation_id!;
  const kind = remembered<Kind>(`shared media ${conversation}`, 'media');
  const version = useInvalidations(conversation);
  return (
    <SidePanel title={t.sharedMedia} subtitle={titleOf(d)} up={toChat(conversation, 'details')} nested>
      <div class="scroll">
        <div class="shared">
          <Tabs kind={kind} />
          <FileList key={`${version} ${kind.value === 'links'}`} dialog={d} kind={kind.value} />
        </div>
      </div>
    </SidePanel>
  );
}

const Tabs = ({ kind }: { kind: Signal<Kind> }) => (
  <div class="tabs">
    {(Object.keys(strings.kinds) as Kind[]).map((k) => (
      <button
        key={k}
        aria-pressed={k === kind.value}
        onClick={() => {
          kind.value = k;
        }}
      >
        {strings.kinds[k]}
      </button>
    ))}
  </div>
);

async function fetchFileMessages(conversation_id: number, cursor: string) {
  const { events = [], before } = await call('Files.Shared', { conversation_id, before: Number(cursor) });
  return { items: events as Message[], cursor: before ? String(before) : undefined };
}

function FileList({ dialog: d, kind }: { dialog: Dialog; kind: Kind }) {
  const conversation_id = d.conversation_id!;
  const { items, end, whole } = usePagedQuery(
    (cursor) => (kind === 'links' ? fetchLinkMessages : fetchFileMessages)(conversation_id, cursor),
    (page) => page.items,
    undefined,
    (message) => message.seq,
    { showsRefusal: true },
  );
  useEffect(
    () =>
      onFileGone((gone) => {
        items.value = items.value?.filter(({ seq }) => !gone({ conversation_id, seq }));
      }),
    [],
  );
  const shown =
    items.value?.filter((m) => (kind === 'links' ? linksOf(m.body.content).length : kindOf(m) === kind)) ?? [];
  const month = new Intl.DateTimeFormat(locale(), { month: 'long', year: 'numeric' });
  return (
    <>
      {[...Map.groupBy(shown, (m) => month.format(m.at))].map(([name, messages]) => (
        <div key={name}>
          <h2>{name}</h2>
          {kind === 'media' ? (
            <div class="grid">
              {messages
                .flatMap((m) => slidesOf(m).toReversed())
                .map((s) => (
                  <Tile key={`${s.message.seq} ${s.index}`} {...s} conversation={conversation_id} stop />
                ))}
            </div>
          ) : (
            <ul class="card rows">
              {messages.map((m) =>
                kind === 'links' ? (
                  <LinkRows key={m.seq} dialog={d} message={m} />
                ) : (
                  <Row key={m.seq} dialog={d} message={m} />
                ),
              )}
            </ul>
          )}
        </div>
      ))}
      {!shown.length &&
        (whole ? (
          <div class="empty-state">
            <Icon name={kind === 'links' ? 'link' : 'attach'} />
            <h2>{strings.noneShared}</h2>
            <p class="small soft">{kind === 'links' ? strings.noLinksDescription : strings.noneSharedDescription}</p>
          </div>
        ) : (
          !connected.value && <p class="empty-state soft">{strings.needsConnection}</p>
        ))}
      <div ref={end} class="end" />
    </>
  );
}

interface RowProps {
  dialog: Dialog;
  message: Message;
}

function Row({ dialog: d, message }: RowProps) {
  const What = message.body.content!.voice ? Voice : isAudioFile(message.body.content!) ? AudioFile : Document;
  return (
    <li>
      <What content={message.body.content!} conversation={d.conversation_id!} message={message} stop />
      <Source dialog={d} message={message} />
    </li>
  );
}

const LinkRows = (props: RowProps) => (
  <>
    {linksOf(props.message.body.content).map((link) => (
      <li key={link.url}>
        <LinkRow link={link} />
        <Source {...props} />
      </li>
    ))}
  </>
);

/** Source shows a message's author and time, and leads to the message. */
const Source = ({ dialog: d, message }: RowProps) => (
  <a href={toChat(d.conversation_id!, message.seq)} title={strings.toMessage}>
    <span class="small soft truncate" dir="auto">
      {authorOf(d, message)}
    </span>
    <span class="tiny soft">{formatShortTime(message.at)}</span>
  </a>
);
