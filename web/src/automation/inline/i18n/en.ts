export const en = {
  warning: (bot: string) =>
    `Everything you type after @${bot} will be sent to this bot’s developer, who can also see your name, username and profile photo.`,
  allow: 'Allow',
  frequent: 'Frequent bots',
  resultsFrom: (bot: string) => `Results from @${bot}`,
  result: (n: number) => `Result ${n}`,
  searching: 'Searching…',
  noResults: 'No results',
  showMore: 'Show more',
  chooseChat: 'Choose a chat',
  inlineBots: 'Inline bots',
  allowedHint: (bot: string) => `Receives what you type after @${bot}`,
  revoke: 'Revoke',
};

export type Strings = typeof en;
