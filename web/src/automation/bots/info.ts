import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call, connected, type KithError } from '../../api/socket.ts';
import type { BotSettings } from '@kith/sdk/types';

/** useBotSettings fetches a bot's public settings. Both fields of the result are unset while it loads. */
export function useBotSettings(bot_id: string) {
  const result = useSignal<{ settings?: BotSettings; error?: string }>({});
  useEffect(() => {
    if (!connected.value) return;
    call('Bots.Get', { bot_id }).then(
      ({ bot }) => {
        result.value = { settings: bot?.settings };
      },
      (error: KithError) => {
        result.value = { error: error.message };
      },
    );
  }, [bot_id, connected.value]);
  return result.value;
}
