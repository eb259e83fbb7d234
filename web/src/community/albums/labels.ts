// The texts that this feature adds to other screens.

import { defineLabels } from '../../i18n/index.ts';

export const labels = defineLabels({
  en: {
    tabTitle: 'Albums',
    newAlbum: 'New album',
  },
  ru: {
    tabTitle: 'Альбомы',
    newAlbum: 'Новый альбом',
  },
  zh: {
    tabTitle: '相册',
    newAlbum: '新建相册',
  },
});
