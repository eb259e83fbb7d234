// The AI agents that a user connects over MCP: their approval, and their page in Settings.

import { defineLabels } from '../../i18n/index.ts';
import { withStrings } from '../../i18n/strings.ts';
import { settingsPages } from '../../slots/settings.ts';
import { overlays } from '../../slots/shell.ts';
import { purposes } from '../../store/consents.ts';
import { Lazy } from '../../ui/lazy.tsx';

const labels = defineLabels({ en: { title: 'Agents' }, ru: { title: 'Агенты' }, zh: { title: '智能体' } });

overlays.add(
  (at) =>
    at.at === 'chats' &&
    at.agent && (
      <Lazy load={() => withStrings(import('./approval.tsx'))} name="AgentLink" props={{ request: at.agent }} quiet />
    ),
);

settingsPages.tools.add(() => ({
  name: 'agents',
  title: labels.title,
  icon: 'hook',
  view: <Lazy load={() => withStrings(import('./settings.tsx'))} name="AgentSettings" />,
  isHidden: !purposes.value.includes('agents'),
}));
