// Albums in tribes and on pages.

import type { PostItem } from '@kith/sdk/types';
import type { VNode } from 'preact';
import { meetupOf } from '../../components/text/preview.ts';
import { withStrings } from '../../i18n/strings.ts';
import { isAlbum } from '../../store/message-content.ts';
import { Icon } from '../../ui/icons.tsx';
import { Lazy } from '../../ui/lazy.tsx';
import {
  deletedPostContents,
  newPostButtons,
  openPostSections,
  postContents,
  tribeSidebars,
  tribeTabs,
} from '../tribes/slots.ts';
import { labels } from './labels.ts';

const loadList = () => withStrings(import('./list.tsx'));

const albumPost = (item: PostItem, whole?: boolean): VNode => (
  <div class="album-slot">
    <Lazy load={() => withStrings(import('./album.tsx'))} name="AlbumPost" props={{ item, whole }} />
  </div>
);

tribeTabs.add(
  ({ conversation_id: conversation, rights, role, visibility }) =>
    (role || visibility === 'PUBLIC') && {
      name: 'albums',
      title: labels.tabTitle,
      icon: 'photo',
      view: <Lazy load={loadList} name="Albums" props={{ conversation, rights }} />,
    },
);

tribeSidebars.add((conversation) => <Lazy load={loadList} name="LatestImages" props={{ conversation }} quiet />);

newPostButtons.add(
  (dialog) =>
    dialog.info?.page_of && (
      <button
        class="icon"
        aria-label={labels.newAlbum}
        title={labels.newAlbum}
        onClick={async () => (await withStrings(import('./actions.tsx'))).create(dialog.conversation_id!)}
      >
        <Icon name="copy" />
      </button>
    ),
);

postContents.add((item, whole) => isAlbum(item.content) && albumPost(item, whole));

deletedPostContents.add((item, whole) => item.has_album && albumPost(item, whole));

openPostSections.add(
  (item, rights) => meetupOf(item) && <Lazy load={loadList} name="MeetupAlbums" props={{ item, rights }} quiet />,
);
