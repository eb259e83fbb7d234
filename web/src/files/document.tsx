// Files that take one line: documents, and pictures that open once.

import { useSignal } from '@preact/signals';
import { useEffect, useMemo } from 'preact/hooks';
import { call, open, type Refused } from '../api/socket.ts';
import { random } from '../api/session.ts';
import { Icon, type IconName } from '../ui/icons.tsx';
import { refusal, uploading, type Sending } from '../store/outbox.ts';
import { me } from '../store/state.ts';
import { bytes, t } from '../i18n/index.ts';
import { download, isFinal, pause, troubleOf, type Trouble } from './fetch.ts';
import type { Carrier } from './frame.tsx';
import { endOf, noteEnd, recall } from './view-once.ts';
import { howFar, Ring, troubleIcons } from './common.tsx';
import { say } from './strings.ts';

interface Lined {
  icon: IconName;
  name: string;
  says: string;
  does?: string;
  sending?: Sending;
  stop?: boolean;
  act?: () => void;
}

/** Name cuts a long name in its middle: the end says what kind of file it is. Marks that could turn that end around are left out. */
export function Name({ name }: { name: string }) {
  const [, start, end] = /^(.*?)(\.\w{1,8})?$/s.exec(name.replace(/\p{Bidi_Control}/gu, ''))!;
  return (
    <b class="name" dir="ltr" title={`${start}${end ?? ''}`}>
      <bdi class="cut" aria-hidden="true">
        {start}
      </bdi>
      <span aria-hidden="true">{end}</span>
      <span class="sr">
        {start}
        {end}
      </span>
    </b>
  );
}

export function Line({ icon, name, says, does, sending, stop, act }: Lined) {
  const going = sending && uploading(sending) && !sending.refused ? sending : undefined;
  const inner = (
    <>
      {going ? (
        <Ring sending={going} />
      ) : (
        <i class="sign">
          <Icon name={icon} />
        </i>
      )}
      <Name name={name} />
      <span class="says cut num">{going ? howFar(going).says : says}</span>
    </>
  );
  return act ? (
    <button class="line" tabIndex={stop ? 0 : -1} onClick={act}>
      {does && <span class="sr">{does}: </span>}
      {inner}
    </button>
  ) : (
    <div class="line">{inner}</div>
  );
}

export function Document({ content: { file }, conversation, message, sending, stop }: Carrier & { stop?: boolean }) {
  const trouble = useSignal<Trouble | undefined>(undefined);
  const tries = useSignal(0);
  const save = () =>
    download({ ref: file!.media!.ref, conversation_id: conversation, seq: message!.seq }, file!.name)
      .then(() => undefined, troubleOf)
      .then((why) => {
        trouble.value = why;
        tries.value++;
      });
  useEffect(() => {
    if (trouble.value !== 'checking') return;
    const timer = setTimeout(save, pause(tries.value));
    return () => clearTimeout(timer);
  }, [tries.value]);
  const name = file?.name || t.file;
  const says = trouble.value ? say.troubles[trouble.value] : bytes(file?.media?.bytes ?? 0);
  return (
    <Line
      icon={trouble.value ? troubleIcons[trouble.value] : 'file'}
      name={name}
      says={says}
      does={say.download}
      sending={sending}
      stop={stop}
      act={message && !isFinal(trouble.value) ? save : undefined}
    />
  );
}

/** Once looks the same to its sender before and after: otherwise it would be a read receipt that nobody can turn off. */
export function Once({ conversation: conversation_id, message, sending }: Carrier) {
  const seq = message?.by === me.value ? undefined : message?.seq;
  const place = { conversation_id, seq };
  const end = endOf(place);
  const recalled = useSignal(false);
  const asked = useSignal(false);
  const request_id = useMemo(random, []); // A reply that was lost must not cost the only look.
  useEffect(() => {
    if (seq)
      void recall(place).then(() => {
        recalled.value = true;
      });
  }, [seq]);
  useEffect(() => {
    if (!recalled.value || !open.value || end !== undefined) return;
    call('Files.Openable', place).then(
      (r) => {
        if (!r.yes && !asked.value) noteEnd(place, 0);
      },
      () => {},
    );
  }, [recalled.value, open.value]);
  useEffect(() => {
    if (!end) return;
    const timer = setTimeout(() => noteEnd(place, 0), end - Date.now());
    return () => clearTimeout(timer);
  }, [end]);
  const look = async () => {
    try {
      const [{ viewOnce }] = await Promise.all([import('./viewer.tsx'), recall(place)]);
      if (endOf(place) === undefined) {
        asked.value = true;
        const { seconds = 0 } = await call('Files.Open', { ...place, request_id });
        noteEnd(place, Date.now() + seconds * 1000); // Until it has been shown, they can try again.
      }
      if (endOf(place)) viewOnce(conversation_id, message!);
    } catch (no) {
      if (isFinal(troubleOf(no))) noteEnd(place, 0);
      else refusal.value = (no as Refused).passing === false ? (no as Refused).message : say.troubles.failed;
    }
  };
  const says = seq && !recalled.value ? '' : end === 0 ? say.opened : say.once;
  return (
    <Line
      icon="once"
      name={t.photo}
      says={says}
      does={say.openOnce}
      sending={sending}
      act={recalled.value && end !== 0 ? look : undefined}
    />
  );
}
