// The footer and the details of the read-only service chat.

import { GroupHeader } from '../../chats/groups/header.tsx';
import { MuteSettings } from '../../chats/groups/mute-settings.tsx';
import { toChat } from '../../route.ts';
import type { Dialog } from '../../store/dialog.ts';
import { Rows } from '../../ui/rows.tsx';
import { strings } from './strings.ts';
import { ServiceSwitches } from './switches.tsx';

export const ServiceFooter = ({ dialog }: { dialog: Dialog }) => (
  <p class="closed">
    <a class="button little" href={toChat(dialog.conversation_id!, 'details')}>
      {strings.choose}
    </a>
  </p>
);

export const ServiceDetails = ({ dialog }: { dialog: Dialog }) => (
  <>
    <aside class="preview-pane">
      <div class="card">
        <GroupHeader dialog={dialog} description={strings.about} />
      </div>
    </aside>
    <div class="sheet">
      <Rows>
        <MuteSettings dialog={dialog} />
        <ServiceSwitches />
      </Rows>
    </div>
  </>
);
