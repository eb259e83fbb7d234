// The Premium subscription, and offers at the limits that it raises.

import { withStrings } from '../../i18n/strings.ts';
import { deletionNotes } from '../../slots/account.ts';
import { limitHints, paywalls } from '../../slots/limits.ts';
import { settingsPages } from '../../slots/settings.ts';
import { errorPrompts } from '../../store/slots.ts';
import { Lazy, lazyModule } from '../../ui/lazy.tsx';
import { labels } from './labels.ts';

const loadPrompts = () => withStrings(import('./prompts.tsx'));
const stateModule = lazyModule(() => import('../../store/premium.ts'));

settingsPages.subscription.add(() => ({
  name: 'premium',
  title: labels.settingsTitle,
  icon: 'star',
  view: <Lazy load={() => withStrings(import('./settings.tsx'))} name="PremiumSettings" />,
  isHidden: !stateModule()?.premium.value.enabled,
}));

errorPrompts.add(
  (error) =>
    error.code === 'too_large' &&
    loadPrompts()
      .then((m) => m.offerHigherLimit(error))
      .catch(() => {}),
);

limitHints.add((limit) => <Lazy load={loadPrompts} name="PremiumHint" props={{ limit }} quiet />);

paywalls.add(async (feature) => (await loadPrompts()).requirePremium(feature));

deletionNotes.add(() => <Lazy load={loadPrompts} name="PremiumDeletionNote" quiet />);
