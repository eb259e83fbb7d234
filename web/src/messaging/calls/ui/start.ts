// Starts a call. In a group that is too big to ring everyone, the user first chooses whom to ring.

import { peoplePickerSheet } from '../../../components/people-picker.tsx';
import { t } from '../../../i18n/index.ts';
import { loadMembers } from '../../messages/mentions.tsx';
import { isAssistant, isBot } from '../../../store/dialog.ts';
import { dialog } from '../../../store/state.ts';
import { closeSheet, openSheet } from '../../../ui/sheet.tsx';
import { dismissCall, startCall } from '../actions.ts';
import { ongoingCalls } from '../state.ts';
import { strings } from '../strings.ts';

/** The number of members that Calls.Join can ring. */
const maxRinging = 16;

export async function chooseAndCall(conversation: number, video: boolean) {
  const ringsEveryone = (dialog(conversation)?.info?.members ?? 0) <= maxRinging;
  if (ringsEveryone || ongoingCalls.value.has(conversation)) return startCall(conversation, video);
  const members = await loadMembers(conversation).catch(() => undefined); // The picker then lists acquaintances.
  dismissCall();
  openSheet(
    peoplePickerSheet({
      form: `call ${conversation}`,
      title: strings.chooseMembers(maxRinging),
      action: video ? t.videoCall : t.voiceCall,
      among: members?.filter((id) => !isBot(id) && !isAssistant(id)),
      max: maxRinging,
      done(ids) {
        closeSheet();
        startCall(conversation, video, [...ids]);
      },
    }),
  );
}
