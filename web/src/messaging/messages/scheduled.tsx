// Sheets for listing, editing, sending and canceling scheduled messages.

import { useSignal } from '@preact/signals';
import { useRef } from 'preact/hooks';
import { useEffect } from 'preact/hooks';
import { connected } from '../../api/socket.ts';
import type { ScheduledItem } from '@kith/sdk/types';
import { pending, enqueue } from '../../store/outbox.ts';
import { serverNow } from '../../store/time.ts';
import { Icon, type IconName } from '../../ui/icons.tsx';
import { openMenu, type MenuPosition } from '../../ui/menu.tsx';
import { Switch } from '../../ui/rows.tsx';
import { closeSheet, openSheet, Sheet } from '../../ui/sheet.tsx';
import { formatFutureTime, t } from '../../i18n/index.ts';
import { PreviewText } from '../../components/text/bidi.tsx';
import { fetchScheduled, scheduledIn, type SendChoices, type Submit } from './schedule.ts';
import { asText, applyInput } from '../../components/text/entities.ts';
import { parseMarkdown, toMarkdown } from '../../components/text/markdown.ts';
import { useTextTools } from '../../components/text/text-tools.tsx';
import { discardWithUndo } from '../files/unsend.ts';
import { timePresets } from './time-presets.ts';
import { submitDraft, useDraft } from '../../components/form-drafts.ts';

export const showScheduled = (conversation: number) => openSheet(() => <ScheduledList conversation={conversation} />);

function ScheduledList({ conversation }: { conversation: number }) {
  const [items, unsent] = [scheduledIn(conversation), pending('Timers.Schedule', conversation)];
  useEffect(() => void fetchScheduled(conversation).catch(() => {}), []);
  return (
    <Sheet
      title={
        items.length && items.every((item) => item.refused)
          ? `${t.unsent} ${items.length}`
          : t.scheduled(items.length + unsent.length)
      }
    >
      <ul class="rows people scroll">
        {items.map((item) => (
          <Item key={item.id} conversation={conversation} item={item} />
        ))}
        {unsent.map(({ id, request, held }) => (
          <li key={id}>
            <span class="grow">
              <span class="line-clamp" dir="auto">
                <PreviewText message={{ content: request.content }} />
              </span>
              <span class="small soft">
                {formatFutureTime(request.at!)} · {t.sending}
              </span>
            </span>
            {held && button('bin', t.dontSend, () => void discardWithUndo(id))}
          </li>
        ))}
      </ul>
      {!items.length && !unsent.length && <p class="pad soft">{t.noneScheduled}</p>}
    </Sheet>
  );
}

const button = (icon: IconName, name: string, act: () => void) => (
  <button class="icon" aria-label={name} title={name} onClick={act}>
    <Icon name={icon} />
  </button>
);

function Item({ conversation: conversation_id, item }: { conversation: number; item: ScheduledItem }) {
  const { id } = item;
  const going = !connected.value && pending('Timers.CancelScheduled', conversation_id).some((s) => s.request.id === id);
  return (
    <li>
      <span class="grow">
        <span class="line-clamp" dir="auto">
          <PreviewText message={{ content: item.content }} />
        </span>
        <span class="small soft">
          {going
            ? t.cancelWaits
            : item.refused
              ? t.refusedAtItsTime
              : item.stopped
                ? t.stoppedByTakeBack
                : formatFutureTime(item.at!)}
          {item.silent && ` · ${t.withoutSound}`}
        </span>
      </span>
      {!going && (
        <span class="tools">
          {button('write', t.change, () => openSheet(() => <Change conversation={conversation_id} item={item} />))}
          {button('bin', t.dontSend, () => void enqueue('Timers.CancelScheduled', { conversation_id, id }))}
          {button('send', t.sendNow, () => void enqueue('Timers.ChangeScheduled', { conversation_id, id, now: true }))}
        </span>
      )}
    </li>
  );
}

/** toField formats a timestamp in local time for a datetime-local input. */
const toField = (at: number) => new Date(at - new Date(at).getTimezoneOffset() * 60_000).toISOString().slice(0, 16);

export const Time = ({ at, set }: { at: number; set: (at: number) => void }) => (
  <label class="field">
    <Icon name="clock" small />
    <input
      type="datetime-local"
      required
      aria-label={t.when}
      min={toField(serverNow())}
      value={toField(at)}
      onInput={(e) => {
        const at = new Date(e.currentTarget.value).getTime();
        if (at) set(at);
      }}
    />
  </label>
);

function Change({ conversation, item }: { conversation: number; item: ScheduledItem }) {
  const text = item.content?.text;
  const form = `scheduled ${conversation} ${item.id}`;
  const written = useDraft(form, 'text', toMarkdown(text ?? {}), true);
  const field = useRef<HTMLTextAreaElement>(null);
  const tools = useTextTools(field, written.value, (next) => {
    written.value = next;
  });
  const at = useDraft(form, 'at', item.at!, true);
  const submit = (e: Event) => {
    e.preventDefault();
    void submitDraft(
      form,
      enqueue('Timers.ChangeScheduled', {
        conversation_id: conversation,
        id: item.id,
        at: at.value,
        ...(text && { content: { text: asText(parseMarkdown(written.value)) } }),
      }),
    );
    showScheduled(conversation);
  };
  return (
    <Sheet title={t.change}>
      <form class="form" onSubmit={submit}>
        {text && (
          <textarea
            class="field"
            autofocus
            rows={4}
            required
            dir="auto"
            aria-label={t.message}
            aria-activedescendant={tools.active}
            ref={field}
            onKeyDown={tools.keys}
            value={written.value.text}
            onInput={(e) => {
              written.value = applyInput(written.value, e.currentTarget.value, e.currentTarget.selectionStart);
            }}
          />
        )}
        {tools.view}
        <Time
          at={at.value}
          set={(next) => {
            at.value = next;
          }}
        />
        <footer class="form-actions">
          <button class="button main" disabled={Boolean(text && !written.value.text.trim())}>
            {t.save}
          </button>
        </footer>
      </form>
    </Sheet>
  );
}

export const openSendMenu = (place: MenuPosition, choose: Submit, { canSchedule, canFormat }: SendChoices) =>
  openMenu(place, t.sendOptions, [
    { icon: 'quiet', name: t.sendSilently, act: () => choose({ silent: true }) },
    canFormat && { icon: 'code', name: t.sendUnformatted, act: () => choose({ unformatted: true }) },
    ...(canSchedule ? timePresets(serverNow()) : []).map(({ when, at }) => ({
      icon: 'clock' as const,
      name: t.moments[when](formatFutureTime(at)),
      act: () => choose({ at }),
    })),
    canSchedule && {
      icon: 'clock',
      name: t.chooseTime,
      act: () => pickDateTime((at, silent) => choose({ at, silent })),
    },
  ]);

/** pickDateTime opens a date and time picker. */
export const pickDateTime = (choose: (at: number, silent: boolean) => void) =>
  openSheet(() => {
    const silent = useSignal(false);
    const at = useSignal(Math.ceil((serverNow() + 3_600_000) / 900_000) * 900_000);
    return (
      <Sheet title={t.sendLater}>
        <form
          class="form"
          onSubmit={(e) => {
            e.preventDefault();
            closeSheet();
            choose(at.value, silent.value);
          }}
        >
          <Time
            at={at.value}
            set={(next) => {
              at.value = next;
            }}
          />
          <ul class="rows">
            <Switch
              name={t.sendSilently}
              on={silent.value}
              set={(on) => {
                silent.value = on;
              }}
            />
          </ul>
          <footer class="form-actions">
            <button class="button main">{t.sendThen(formatFutureTime(at.value))}</button>
          </footer>
        </form>
      </Sheet>
    );
  });
