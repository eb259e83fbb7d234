// Voice and video calls.

import { withStrings } from '../../i18n/strings.ts';
import { signOutSteps } from '../../slots/account.ts';
import { chatBars, chatButtons } from '../../slots/chat.ts';
import { detailsButtons } from '../../slots/details.ts';
import { messageContents } from '../../slots/message.ts';
import { callAnswers } from '../../slots/people.ts';
import { privacyRuleUsers } from '../../slots/settings.ts';
import { banners } from '../../slots/shell.ts';
import { Lazy } from '../../ui/lazy.tsx';
import { callsEnabled, callsLoaded } from './entry.ts';
import './feature.css';

const loadChat = () => withStrings(import('./ui/chat.tsx'));
const loadActions = () => withStrings(import('./actions.ts'));

banners.add(
  () => callsLoaded.value && <Lazy load={() => withStrings(import('./ui/host.tsx'))} name="CallHost" quiet />,
);

chatButtons.add((dialog) => callsEnabled.value && <Lazy load={loadChat} name="CallButtons" props={{ dialog }} quiet />);

chatBars.add(
  (dialog) =>
    callsEnabled.value &&
    dialog.info?.type === 'GROUP' &&
    !dialog.info.large && <Lazy load={loadChat} name="JoinCallBar" props={{ dialog }} quiet />,
);

detailsButtons.add(
  (dialog) => callsEnabled.value && <Lazy load={loadChat} name="LabeledCallButtons" props={{ dialog }} quiet />,
);

messageContents.add((dialog, { by, body }) => {
  const record = body.content?.call;
  return (
    record && (
      <div class="call-frame">
        <Lazy load={loadChat} name="CallRecordMessage" props={{ dialog, record, by }} quiet />
      </div>
    )
  );
});

callAnswers.add(async (answer, conversation, call, video) => {
  const { answerCall, declineCall } = await loadActions();
  if (answer) answerCall(conversation, call, video);
  else declineCall(conversation, call);
});

privacyRuleUsers.add((action) => (action === 'CALL' || action === 'CALL_DIRECTLY') && callsEnabled.value);

signOutSteps.add(
  () =>
    callsLoaded.value &&
    loadActions()
      .then((m) => m.hangUpBeforeSignOut())
      .catch(() => {}),
);
