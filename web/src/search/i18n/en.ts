import { plural } from '../../i18n/plural.ts';

export const en = {
  filters: 'Which messages',
  filter: {
    within: { name: 'Where', any: 'Everywhere' },
    from: { name: 'From', any: 'Anybody' },
    kind: { name: 'Kind', any: 'Any kind' },
    when: { name: 'When', any: 'Any time' },
  },
  kinds: {
    IMAGE: 'Photos',
    VIDEO: 'Videos',
    FILE: 'Files',
    LINK: 'Links',
    VOICE: 'Voice messages',
    LOCATION: 'Locations',
  },
  periods: { week: 'Last 7 days', month: 'Last 30 days', earlier: 'Earlier' } as Record<string, string>,

  places: 'Groups, channels and tribes',
  found: plural('en', { one: '# result', other: '# results' }),
  forgiven: 'No message has exactly these words. These have similar ones.',
  comment: 'Comment',
  olderComments: 'Comments on older posts were left out. To find them, search the posts of their tribe or page.',
  unindexed: plural('en', {
    one: 'About # message cannot be searched yet.',
    other: 'About # messages cannot be searched yet.',
  }),
  offline: 'Without a connection, only the names of your chats are searched.',
  failed: 'The search has failed.',
  tryOther: 'Try other words, or fewer filters.',
  inOneChat: 'What are you looking for?',
  inOneChatSays: 'Write a word, or choose an author or a kind. Words in "quotation marks" are found exactly so.',

  often: 'You often write to',
  forget: (name: string) => `Do not suggest ${name}`,
  suggest: 'Suggest people you often write to',
  suggestSays: 'Only you see them. If you turn this off, the list is deleted.',
};

export type Strings = typeof en;
