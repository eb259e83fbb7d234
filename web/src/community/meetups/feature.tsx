// Events in tribes.

import { meetupOf, previewText } from '../../components/text/preview.ts';
import { withStrings } from '../../i18n/strings.ts';
import { textOf } from '../../store/message-content.ts';
import { Icon } from '../../ui/icons.tsx';
import { Lazy } from '../../ui/lazy.tsx';
import {
  datedNotices,
  newPostButtons,
  personalLists,
  postContents,
  sharedPostContents,
  tribeSidebars,
  tribeTabs,
  wallHeaders,
} from '../tribes/slots.ts';
import { labels } from './labels.ts';

const loadLists = () => withStrings(import('./lists.tsx'));
const loadPreview = () => withStrings(import('./preview.tsx'));

personalLists.add(() => ({
  name: 'events',
  title: labels.myEventsTitle,
  icon: 'event',
  view: <Lazy load={loadLists} name="MyEvents" />,
}));

tribeTabs.add(({ conversation_id: conversation, rights, role }) => ({
  name: 'events',
  title: labels.tabTitle,
  icon: 'event',
  view: <Lazy load={loadLists} name="TribeEvents" props={{ conversation, rights, member: Boolean(role) }} />,
}));

wallHeaders.add(
  ({ coming: [item] }) =>
    item && (
      <div class="unless-aside">
        <Lazy load={loadLists} name="UpNext" props={{ item }} quiet />
      </div>
    ),
);

tribeSidebars.add(
  (_, upcoming) => upcoming.coming[0] && <Lazy load={loadLists} name="MeetupSidebar" props={upcoming} quiet />,
);

newPostButtons.add(
  (dialog, rights) =>
    rights.includes('ORGANISE') &&
    !dialog.info?.page_of && (
      <button
        class="icon"
        aria-label={labels.newEvent}
        title={labels.newEvent}
        onClick={async () => (await withStrings(import('./form.tsx'))).announce(dialog.conversation_id!)}
      >
        <Icon name="event" />
      </button>
    ),
);

postContents.add(
  ({ conversation_id: conversation = 0, seq = 0, content }, whole, isComment) =>
    !isComment &&
    meetupOf({ content }) && (
      <div class="meetup-slot">
        <Lazy
          load={() => withStrings(import('./card.tsx'))}
          name="Meetup"
          props={{ conversation, seq, whole, plain: textOf(content).text! }}
        />
      </div>
    ),
);

sharedPostContents.add(
  (item) =>
    meetupOf(item) && (
      <Lazy
        load={loadPreview}
        name="SharedMeetup"
        props={{ conversation: item.conversation_id!, seq: item.seq!, plain: previewText(item) }}
        quiet
      />
    ),
);

datedNotices.add((notice, title) => <Lazy load={loadPreview} name="MeetupNotice" props={{ notice, title }} quiet />);
