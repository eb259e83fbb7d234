// English strings for the feed, discovery and recommendations. The other languages must match this type.

export const en = {
  // Feed
  quiet: 'Your feed is empty',
  quietDescription: 'Posts from your tribes and pages you follow will appear here, unless you mute them.',
  theEnd: 'You’re all caught up.',
  partial: 'You follow too many pages to show them all here.',

  // Discovery
  lookFor: 'Tribes, events, channels, people',
  words: 'Search terms',
  whatKind: 'Filter by type',
  kinds: { TRIBE: 'Tribes', MEETUP: 'Events', CHANNEL: 'Channels', PAGE: 'People' },
  all: 'All',
  kind: { TRIBE: 'Tribe', CHANNEL: 'Channel', PAGE: 'Page' },
  nearMe: 'Near me',
  elsewhere: 'Other location',
  nearTown: (town: string) => `Near ${town}`,
  nearDescription:
    'Within about 25 km. Only your district (about 17 km wide) is sent to the server, and it isn’t stored.',
  withoutTag: (tag: string) => `Remove tag ${tag}`,
  results: 'Results',
  noneDescription: 'Try fewer words. To join a hidden tribe, ask a member for an invite link.',
  typeAName: 'Search by name, tag or location',
  typeANameDescription: 'Only adults who opt in appear here.',
  needsConnection: 'Reconnect to search.',
  tooOften: 'Too many searches. Retrying in a few seconds.',
  joined: 'Joined',
  ownTags: 'Your tags',
  ownTagsDescription: 'Up to 10, separated by commas. Visible to anyone who finds your page.',
  ownDistrict: 'Your district',
  ownDistrictDescription: 'An area about 17 km wide. If you set one, any adult can see it and find you there.',
  ownDistrictIs: (point: string) => `About 17 km wide, centered on ${point}. Any adult can find you there.`,
  chooseDistrict: 'Choose',
  removeDistrict: 'Remove',
  listMe: 'Let people find your page',
  listMeDescription: 'Any adult can find it by your name or public profile.',

  // Recommendations
  choose: 'Get recommendations',
  chooseDescription: [
    'See public tribes, events and posts based on your interests and your tribes’ tags and locations. You’ll always see why.',
    'Your chats are never used, and your viewing history is used only if you allow it. Your feed won’t change. Turning this off deletes your recommendation data.',
  ],
  turnOn: 'Turn on recommendations',
  turnOff: 'Turn off',
  forAdults: 'Recommendations are for adults only',
  sharedTag: (tag: string, like: string) => `Tagged “${tag}”, like ${like}`,
  interest: (tag: string) => `Because you like “${tag}”`,
  nearYou: 'Near you',
  nearTribe: (like: string) => `Near ${like}`,
  viewed: (tag: string, like: string) => `Tagged “${tag}”, because you viewed ${like}`,
  useHistory: 'Use my viewing history',
  useHistoryDescription: 'See more like the tribes and posts you viewed.',
  notInterested: 'Not interested',
  nothing: 'No recommendations yet',
  nothingDescription: 'Join a tribe with tags, or see what’s nearby.',
};

export type Strings = typeof en;
