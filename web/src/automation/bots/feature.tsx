// Bots: their buttons, commands, invoices and profiles, and the user's own bots.

import { withStrings } from '../../i18n/strings.ts';
import { composerButtons, composerReplacements, firstSteps } from '../../slots/chat.ts';
import { adminConfirmations } from '../../slots/details.ts';
import { commandHandlers, messageButtons, messageContents } from '../../slots/message.ts';
import { automatedProfileRows, botLinkScreens } from '../../slots/people.ts';
import { settingsPages } from '../../slots/settings.ts';
import { isBot } from '../../store/dialog.ts';
import { Lazy, lazyModule } from '../../ui/lazy.tsx';
import { labels } from './labels.ts';
import { usersMay } from '../../store/message-limits.ts';

const loadStart = () => withStrings(import('./start.tsx'));
const loadProfile = () => withStrings(import('./profile.tsx'));
const ownModule = lazyModule(() => withStrings(import('./own.ts')));

firstSteps.add(({ peer }) => isBot(peer) && <Lazy load={loadStart} name="BotIntro" props={{ id: peer! }} quiet />);

composerReplacements.add(
  (dialog) =>
    isBot(dialog.peer) && !dialog.state?.last && <Lazy load={loadStart} name="BotStartBar" props={{ dialog }} />,
);

botLinkScreens.add((id, parameter) => <Lazy load={loadStart} name="BotDeepLink" props={{ id, parameter }} />);

composerButtons.add(
  (dialog, field) =>
    dialog.info?.bots && (
      <Lazy load={() => withStrings(import('./composer.tsx'))} name="BotControls" props={{ dialog, field }} quiet />
    ),
);

commandHandlers.add(
  (dialog, author) =>
    dialog.info?.bots &&
    (async (command) => (await withStrings(import('./send.ts'))).sendCommand(dialog, command, author)),
);

messageContents.add((dialog, message) => {
  const { invoice, payment_receipt } = message.body.content ?? {};
  return (
    (invoice || payment_receipt) && (
      <div class="embed">
        <Lazy
          load={() => withStrings(import('./payment-message.tsx'))}
          name="PaymentMessage"
          props={{ dialog, message }}
          quiet
        />
      </div>
    )
  );
});

messageButtons.add(
  (dialog, message) =>
    message.body.markup?.kind === 'INLINE_KEYBOARD' && (
      <Lazy
        load={() => withStrings(import('./keyboard.tsx'))}
        name="InlineKeyboard"
        props={{ dialog, message }}
        quiet
      />
    ),
);

automatedProfileRows.add(
  (id) => isBot(id) && <Lazy key={id} load={loadProfile} name="BotProfileRows" props={{ id }} quiet />,
);

adminConfirmations.add((user, appoint) => isBot(user) && loadProfile().then((m) => m.confirmBotAdmin(appoint)));

settingsPages.tools.add(() => {
  const own = ownModule()?.ownBots.value;
  return {
    name: 'bots',
    title: labels.settingsTitle,
    icon: 'bot',
    view: <Lazy load={() => withStrings(import('./settings.tsx'))} name="MyBots" />,
    isHidden: !(own?.enabled && usersMay('create_chats')) && !own?.bots,
  };
});
