// The sheet that creates or edits a bot.

import { useSignal } from '@preact/signals';
import { httpCall } from '../../api/http.ts';
import { call, connected, type KithError } from '../../api/socket.ts';
import type { BotInfo, BotSettings } from '@kith/sdk/types';
import { t } from '../../i18n/index.ts';
import { fetchProfiles } from '../../store/sync.ts';
import { Switch } from '../../ui/rows.tsx';
import { closeSheet, Sheet } from '../../ui/sheet.tsx';
import { ownBots } from './own.ts';
import { strings } from './strings.ts';
import { submitDraft, useDraft } from '../../components/form-drafts.ts';
import { limitHints } from '../../slots/limits.ts';
import { showToken } from './token.tsx';

/** The server's limit, in characters. */
const maxDescription = 512;

/** BotForm edits `bot`, or creates a bot if it is omitted. */
export function BotForm({ bot }: { bot?: BotInfo }) {
  const form = `bot ${bot?.bot_id ?? 'new'}`;
  const settings = useDraft(form, 'settings', bot?.settings ?? {}, Boolean(bot));
  const username = useDraft(form, 'username', '');
  const [error, busy] = [useSignal(''), useSignal(false)];
  const change = (fields: BotSettings) => {
    settings.value = { ...settings.value, ...fields };
  };
  const submit = async (e: Event) => {
    e.preventDefault();
    [busy.value, error.value] = [true, ''];
    try {
      await submitDraft(form, bot ? save(bot.bot_id!, settings.value) : create(username.value, settings.value));
    } catch (failure) {
      [busy.value, error.value] = [false, (failure as KithError).message];
    }
    ownBots.refresh();
  };
  const { bots = [], max_bots = Infinity } = ownBots.value ?? {};
  const { name = '', description = '', reads_messages, inline = false } = settings.value;
  return (
    <Sheet title={bot ? strings.editBot : strings.newBot}>
      <form class="form scroll" onSubmit={submit}>
        <label class="field">
          <input
            autofocus
            required
            dir="auto"
            placeholder={strings.name}
            aria-label={strings.name}
            value={name}
            onInput={(e) => change({ name: e.currentTarget.value })}
          />
        </label>
        {!bot && (
          <>
            <label class="field">
              <b>@</b>
              <input
                required
                autocomplete="off"
                autocapitalize="none"
                spellcheck={false}
                placeholder={t.username}
                aria-label={t.username}
                value={username.value}
                onInput={(e) => {
                  username.value = e.currentTarget.value;
                }}
              />
            </label>
            <p class="small soft">{strings.usernameHint}</p>
          </>
        )}
        <label class="field tall">
          <textarea
            rows={3}
            dir="auto"
            maxLength={maxDescription}
            placeholder={strings.description}
            aria-label={strings.description}
            value={description}
            onInput={(e) => change({ description: e.currentTarget.value })}
          />
        </label>
        <ul class="rows">
          <Switch
            name={strings.privacyMode}
            hint={strings.privacyModeHint}
            on={!reads_messages}
            set={(on) => change({ reads_messages: !on })}
          />
          <Switch
            name={strings.inlineMode}
            hint={strings.inlineModeHint}
            on={inline}
            set={(on) => change({ inline: on })}
          />
        </ul>
        <p class="small error-text" role="alert">
          {error.value}
        </p>
        {!bot && bots.length >= max_bots && limitHints.render('max_bots')}
        <footer class="form-actions">
          <button type="button" class="button" onClick={closeSheet}>
            {t.cancel}
          </button>
          <button class="button main" disabled={busy.value || !connected.value}>
            {bot ? t.save : strings.create}
          </button>
        </footer>
      </form>
    </Sheet>
  );
}

async function create(username: string, settings: BotSettings) {
  const { bot, token } = await httpCall('BotTokens.CreateBot', {
    username: username.trim().replace(/^@/, ''),
    settings,
  });
  showToken(bot!, token!);
}

async function save(bot_id: string, settings: BotSettings) {
  await call('Bots.Change', { bot_id, settings });
  void fetchProfiles([bot_id]);
  closeSheet();
}
