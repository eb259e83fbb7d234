// The texts that this feature adds to other screens.

import { defineLabels } from '../../i18n/index.ts';

export const labels = defineLabels({
  en: {
    nearby: 'Nearby',
    shownNearby: 'you’re visible',
  },
  ru: {
    nearby: 'Рядом',
    shownNearby: 'вас видно',
  },
  zh: {
    nearby: '附近',
    shownNearby: '他人可见',
  },
});
