// Lists the files shared in a conversation, newest first.

import { useSignal, type Signal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call, connected } from '../../api/socket.ts';
import { authorOf, titleOf } from '../../store/titles.ts';
import { usePages } from '../../store/pagination.ts';
import { useInvalidations } from '../../store/queries.ts';
import { Icon } from '../../ui/icons.tsx';
import { SidePanel } from '../../ui/side-panel.tsx';
import { toChat } from '../../route.ts';
import type { Dialog } from '../../store/dialog.ts';
import type { Message } from '@kith/sdk/log';
import { formatShortTime, language, t } from '../../i18n/index.ts';
import { AudioFile, isAudioFile } from './audio.tsx';
import { refOf } from '../../store/message-content.ts';
import { Document } from './document.tsx';
import { onFileGone } from './fetch.ts';
import { slidesOf } from './slides.ts';
import { Tile } from './tile.tsx';
import { Voice } from './voice.tsx';
import { strings } from './strings.ts';

type Kind = keyof typeof strings.kinds;

const kindOf = ({ body: { content } }: Message): Kind | undefined =>
  !refOf(content)?.startsWith('kith-') ? undefined : content?.voice ? 'voice' : content?.file ? 'documents' : 'media';

export function SharedFiles({ dialog: d }: { dialog: Dialog }) {
  const kind = useSignal<Kind>('media');
  return <FileList key={useInvalidations(d.conversation_id!)} dialog={d} kind={kind} />;
}

function FileList({ dialog: d, kind }: { dialog: Dialog; kind: Signal<Kind> }) {
  const conversation_id = d.conversation_id!;
  const { items, end, whole } = usePages<Message>(
    async (cursor) => {
      const { events = [], before } = await call('Files.Shared', { conversation_id, before: Number(cursor) });
      return { items: events as Message[], cursor: before ? String(before) : undefined };
    },
    (existing, more) => [...existing, ...more],
  );
  useEffect(
    () =>
      onFileGone((gone) => {
        items.value = items.value?.filter(({ seq }) => !gone({ conversation_id, seq }));
      }),
    [],
  );
  const shown = items.value?.filter((m) => kindOf(m) === kind.value) ?? [];
  const month = new Intl.DateTimeFormat(language.value, { month: 'long', year: 'numeric' });
  return (
    <SidePanel title={t.files} subtitle={titleOf(d)} up={toChat(conversation_id, 'details')} nested>
      <div class="scroll">
        <div class="shared">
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
          {[...Map.groupBy(shown, (m) => month.format(m.at))].map(([name, messages]) => (
            <div key={name}>
              <h2>{name}</h2>
              {kind.value === 'media' ? (
                <div class="grid">
                  {messages
                    .flatMap((m) => slidesOf(m).toReversed())
                    .map((s) => (
                      <Tile key={`${s.message.seq} ${s.index}`} {...s} conversation={conversation_id} stop />
                    ))}
                </div>
              ) : (
                <ul class="card rows">
                  {messages.map((m) => (
                    <Row key={m.seq} dialog={d} message={m} />
                  ))}
                </ul>
              )}
            </div>
          ))}
          {!shown.length &&
            (whole ? (
              <div class="empty-state">
                <Icon name="attach" />
                <h2>{strings.noneShared}</h2>
                <p class="small soft">{strings.noneSharedDescription}</p>
              </div>
            ) : (
              !connected.value && <p class="empty-state soft">{strings.needsConnection}</p>
            ))}
          <div ref={end} class="end" />
        </div>
      </div>
    </SidePanel>
  );
}

function Row({ dialog: d, message }: { dialog: Dialog; message: Message }) {
  const What = message.body.content!.voice ? Voice : isAudioFile(message.body.content!) ? AudioFile : Document;
  return (
    <li>
      <What content={message.body.content!} conversation={d.conversation_id!} message={message} stop />
      <a href={toChat(d.conversation_id!, message.seq)} title={strings.toMessage}>
        <span class="small soft truncate" dir="auto">
          {authorOf(d, message)}
        </span>
        <span class="tiny soft">{formatShortTime(message.at)}</span>
      </a>
    </li>
  );
}
