// The menu of a Send button outside a chat's composer, which has a longer one.

import { t } from '../../i18n/index.ts';
import { openMenu } from '../../ui/menu.tsx';
import type { RichText } from './entities.ts';
import { asTyped } from './markdown.ts';

/** Parse converts a text field's contents to a message. */
type Parse = (typed: RichText) => RichText;

/** unformattedMenu returns a context menu handler that offers to submit with the Markdown markers kept as typed. */
export const unformattedMenu = (submit: (event: Event, parse: Parse) => void) => (event: Event) =>
  openMenu(event, t.sendOptions, [{ icon: 'code', name: t.sendUnformatted, act: () => submit(event, asTyped) }]);
