// Settings > My bots > Payments: connects a bot to its owner's Stripe account.

import { type Signal, useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call } from '../../api/socket.ts';
import type { PaymentProviderInfo, SetPaymentProviderRequest } from '@kith/sdk/types';
import { showError } from './callback.tsx';
import { Row } from './row.tsx';
import { CopyRow } from './token.tsx';
import { openSheet, Sheet } from '../../ui/sheet.tsx';
import { Field, Footer } from '../../billing/payments/fields.tsx';
import { strings } from '../../billing/payments/strings.ts';
import { serverOrigin } from '../../api/platform.ts';
import { useAction } from '../../store/action.ts';

export function ProviderSetting({ bot_id }: { bot_id: string }) {
  const info = useSignal<PaymentProviderInfo>({});
  useEffect(() => {
    call('Payments.GetProvider', { bot_id }).then((reply) => {
      info.value = reply;
    }, showError);
  }, [bot_id]);
  if (!info.value.enabled && !info.value.connected) return null;
  return (
    <Row icon="box" name={strings.payments} act={() => openSheet(() => <Provider bot_id={bot_id} info={info} />)} />
  );
}

type Secrets = Omit<SetPaymentProviderRequest, 'bot_id'>;

function Provider({ bot_id, info }: { bot_id: string; info: Signal<PaymentProviderInfo> }) {
  const secrets = useSignal<Secrets>({});
  const { busy, error, handler } = useAction();
  const store = (request: Secrets) =>
    handler(async () => {
      info.value = await call('Payments.SetProvider', { ...request, bot_id });
      secrets.value = {};
    });
  const bind = (key: keyof Secrets) => ({
    value: secrets.value[key],
    set(text: string) {
      secrets.value = { ...secrets.value, [key]: text.trim() };
    },
  });
  const { connected, test, token, webhook_path } = info.value;
  return (
    <Sheet title={strings.payments}>
      <form class="form scroll payment-form" onSubmit={store(secrets.value)}>
        <p role="status">
          {connected ? (test ? strings.connectedTest : strings.connectedLive) : strings.connectHint}
          {token && !connected && ` ${strings.fakeHint}`}
        </p>
        <ul class="rows">
          {token && <CopyRow name={strings.providerToken} text={token} />}
          <CopyRow name={strings.webhookUrl} text={serverOrigin() + webhook_path} />
        </ul>
        <Field label={strings.apiKey} type="password" autocomplete="new-password" {...bind('key')} />
        <Field
          label={strings.webhookSecret}
          type="password"
          autocomplete="new-password"
          optional
          {...bind('webhook_secret')}
        />
        <p class="small soft">{strings.keyHint}</p>
        <Footer error={error}>
          {connected && (
            <button type="button" class="button bad" disabled={busy} onClick={store({})}>
              {strings.disconnect}
            </button>
          )}
          <button class="button main" disabled={busy}>
            {connected ? strings.replaceKey : strings.connect}
          </button>
        </Footer>
      </form>
    </Sheet>
  );
}
