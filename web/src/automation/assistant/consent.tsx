// The consent form shown before the first question. It explains which providers receive which data.

import { call, connected } from '../../api/socket.ts';
import type { AssistantItem } from '@kith/sdk/types';
import { Icon } from '../../ui/icons.tsx';
import { closeSheet, openSheet, Sheet } from '../../ui/sheet.tsx';
import { hostOf } from '@kith/sdk/rich-text/spans';
import { randomId } from '../../api/session.ts';
import { t } from '../../i18n/index.ts';
import { assistants, catalog, purpose } from '../../store/assistants.ts';
import { confirmTransfer } from '../../slots/cross-border.ts';
import { useReviewers, useToolServers } from '../../store/reviewers.ts';
import { strings } from './strings.ts';
import { useAction } from '../../store/action.ts';

/** askConsent opens the consent form, and calls `then` if the user agrees. */
export const askConsent = (then?: () => void) =>
  openSheet(() => (
    <Sheet title={strings.beforeYouAsk}>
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

/** modelLocation returns a label with an assistant's model and where it is hosted. */
export const modelLocation = (a: AssistantItem) =>
  a.local ? strings.runsHere(a.model ?? '') : strings.runsAt(a.model ?? '', a.provider ?? '');

/** Consent lists every assistant, because one consent covers them all. */
export function Consent({ done, cancel }: { done?: () => void; cancel?: () => void }) {
  const { busy, error, handler } = useAction();
  const reviewers = useReviewers();
  const toolServers = useToolServers();
  const agree = handler(async () => {
    const { consents } = await call('Consents.List', {});
    const consent = consents?.find((c) => c.purpose === purpose);
    if (await confirmTransfer(consent)) {
      await call('Consents.Give', { request_id: randomId(), purpose, version: consent?.version });
      catalog.refresh();
      done?.();
    }
  });
  return (
    <div class="consent">
      <ul class="points">
        {assistants().map((a) => (
          <li key={a.user_id}>
            <Icon name={a.local ? 'shield' : 'share'} />
            <span>
              <b>{a.local ? strings.getsHere(a.name ?? '') : strings.gets(a.name ?? '', a.provider ?? '')}</b>
              <br />
              <span class="small soft">
                {modelLocation(a)} <Policy of={a} />
              </span>
            </span>
          </li>
        ))}
        <li>
          <Icon name="chats" />
          <span>{strings.whatItGets}</span>
        </li>
        {toolServers && (
          <li>
            <Icon name="share" />
            <span>{strings.toolsGet(toolServers)}</span>
          </li>
        )}
        <li>
          <Icon name="lock" />
          <span>{strings.neverGets}</span>
        </li>
        <li>
          <Icon name="eye" />
          <span>
            {reviewers && strings.reviewed(reviewers)} {strings.recorded(catalog.value?.record_days ?? 0)}
          </span>
        </li>
      </ul>
      <p class="small soft">
        {strings.mayErr} {strings.withdrawAnyTime}
      </p>
      {error && (
        <p class="small error-text" role="alert">
          {error}
        </p>
      )}
      <footer class="form-actions">
        {cancel && (
          <button class="button" onClick={cancel}>
            {t.cancel}
          </button>
        )}
        <button
          class="button main"
          disabled={
            busy || !connected.value || !assistants().length || reviewers === undefined || toolServers === undefined
          }
          onClick={() => void agree()}
        >
          {strings.agree}
        </button>
      </footer>
    </div>
  );
}

export const Policy = ({ of: { privacy = '' } }: { of: AssistantItem }) =>
  hostOf(privacy) ? (
    <a class="policy" href={privacy} target="_blank" rel="noopener noreferrer">
      {strings.policy}
    </a>
  ) : null;
