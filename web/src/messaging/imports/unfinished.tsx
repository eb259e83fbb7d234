// What the owner of a group sees after its import was interrupted, for example by a reload.

import { useSignal } from '@preact/signals';
import { httpCall } from '../../api/http.ts';
import type { KithError } from '../../api/socket.ts';
import { loadImportSheet } from './entry.ts';
import { setUnfinishedImport } from '../../store/imports.ts';
import { closeSheet, openSheet, Sheet } from '../../ui/sheet.tsx';
import { Step, Warning } from './step.tsx';
import { strings } from './strings.ts';
import { labels } from './labels.ts';

export const openUnfinished = (conversation: number) => openSheet(() => <Unfinished conversation={conversation} />);

function Unfinished({ conversation }: { conversation: number }) {
  const error = useSignal('');
  const end = async () => {
    try {
      await httpCall('Imports.Messages', { conversation_id: conversation });
    } catch (failure) {
      error.value = (failure as KithError).message;
      if ((failure as KithError).retryable) return; // Any other error means that the group is gone, or not the user's.
    }
    await setUnfinishedImport(conversation);
    closeSheet();
  };
  const buttons = (
    <>
      <button class="button" onClick={end}>
        {strings.end}
      </button>
      <button class="button main" onClick={async () => (await loadImportSheet()).openImport()}>
        {strings.resume}
      </button>
    </>
  );
  return (
    <Sheet title={labels.importChat}>
      <Step buttons={buttons}>
        {error.value && <Warning>{error.value}</Warning>}
        <p>
          <b>{strings.notFinished}</b>
        </p>
        <p class="small soft">{strings.notFinishedHint}</p>
      </Step>
    </Sheet>
  );
}
