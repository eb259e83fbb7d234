// What a person agrees to before their first question: who gets what.

import { useSignal } from '@preact/signals';
import { call, open, type Refused } from '../api/socket.ts';
import type { AssistantItem } from '../api/types.gen.ts';
import { Icon } from '../ui/icons.tsx';
import { closeSheet, openSheet, Sheet } from '../ui/sheet.tsx';
import { hostOf } from '../messages/spans.ts';
import { random } from '../api/session.ts';
import { t } from '../i18n/index.ts';
import { assistants, offered, purpose } from './catalog.ts';
import { say } from './strings.ts';

/** askConsent goes on only if the person agrees. */
export const askConsent = (then?: () => void) =>
  openSheet(() => (
    <Sheet title={say.beforeYouAsk}>
      <div class="scroll pad">
        <Consent
          done={() => {
            closeSheet();
            then?.();
          }}
          cancel={closeSheet}
        />
      </div>
    </Sheet>
  ));

/** where says where the model of an assistant runs. */
export const where = (a: AssistantItem) =>
  a.local ? say.runsHere(a.model ?? '') : say.runsAt(a.model ?? '', a.provider ?? '');

/** Consent names all assistants, because it holds for all. */
export function Consent({ done, cancel }: { done?: () => void; cancel?: () => void }) {
  const [busy, refused] = [useSignal(false), useSignal('')];
  const agree = async () => {
    busy.value = true;
    try {
      const { consents } = await call('Consents.List', {});
      await call('Consents.Give', {
        request_id: random(),
        purpose,
        version: consents?.find((c) => c.purpose === purpose)?.version,
      });
      offered.refresh();
      done?.();
    } catch (no) {
      refused.value = (no as Refused).message;
    }
    busy.value = false;
  };
  return (
    <div class="consent">
      <ul class="points">
        {assistants().map((a) => (
          <li key={a.user_id}>
            <Icon name={a.local ? 'shield' : 'share'} />
            <span>
              <b>{a.local ? say.getsHere(a.name ?? '') : say.gets(a.name ?? '', a.provider ?? '')}</b>
              <br />
              <span class="small soft">
                {where(a)} <Policy of={a} />
              </span>
            </span>
          </li>
        ))}
        <li>
          <Icon name="chats" />
          <span>{say.whatItGets}</span>
        </li>
        <li>
          <Icon name="lock" />
          <span>{say.neverGets}</span>
        </li>
        <li>
          <Icon name="eye" />
          <span>
            {say.reviewed} {say.recorded(offered.value?.record_days ?? 0)}
          </span>
        </li>
      </ul>
      <p class="small soft">
        {say.mayErr} {say.withdrawAnyTime}
      </p>
      {refused.value && (
        <p class="small wrong" role="alert">
          {refused.value}
        </p>
      )}
      <footer class="ends">
        {cancel && (
          <button class="button" onClick={cancel}>
            {t.cancel}
          </button>
        )}
        <button
          class="button main"
          disabled={busy.value || !open.value || !assistants().length}
          onClick={() => void agree()}
        >
          {say.agree}
        </button>
      </footer>
    </div>
  );
}

export const Policy = ({ of: { privacy = '' } }: { of: AssistantItem }) =>
  hostOf(privacy) ? (
    <a class="policy" href={privacy} target="_blank" rel="noopener noreferrer">
      {say.policy}
    </a>
  ) : null;
