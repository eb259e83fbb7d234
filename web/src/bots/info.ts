import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call, connected, type ApiError } from '../api/socket.ts';
import type { BotSettings } from '../api/types.gen.ts';

/** useBotSettings fetches a bot's public settings. Both fields of the result are unset while it loads. */
export function useBotSettings(bot_id: string) {
  const result = useSignal<{ settings?: BotSettings; error?: string }>({});
  useEffect(() => {
    if (!connected.value) return;
    call('Bots.Get', { bot_id }).then(
      ({ bot }) => {
        result.value = { settings: bot?.settings };
      },
      (error: ApiError) => {
        result.value = { error: error.message };
      },
    );
  }, [bot_id, connected.value]);
  return result.value;
}
