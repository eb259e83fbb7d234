// English, for the feed, discovery and recommendations. The type of the other languages is this one's.

export const en = {
  // The feed
  quiet: 'Nothing new yet',
  quietSays:
    'Posts of your tribes and of the pages that you follow appear here, the latest first. Muted ones are left out.',
  theEnd: 'That is all.',
  partial: 'You follow so many pages that some of them are left out here.',

  // Discovery
  lookFor: 'Tribes, events, channels, people',
  words: 'Words to look for',
  whatKind: 'What to look for',
  kinds: { TRIBE: 'Tribes', MEETUP: 'Events', CHANNEL: 'Channels', PAGE: 'People' },
  all: 'All',
  kind: { TRIBE: 'Tribe', CHANNEL: 'Channel', PAGE: 'Page' },
  nearMe: 'Near me',
  elsewhere: 'Another place',
  nearTown: (town: string) => `Near ${town}`,
  nearSays: 'Within about 25 km. The server is told only a district, about 17 km across, and does not keep it.',
  withoutTag: (tag: string) => `Without the tag ${tag}`,
  results: 'Results',
  noneSays: 'Try fewer words. Hidden tribes cannot be found: ask a member for a link.',
  typeAName: 'Type a name or a tag, or choose a place',
  typeANameSays: 'Only adults who have chosen it can be found here.',
  needsConnection: 'You can search when the server can be reached.',
  tooOften: 'You have searched very often. It goes on in a few seconds.',
  joined: 'Joined',
  ownTags: 'Your tags',
  ownTagsSays: 'Up to ten, with commas between them. Whoever finds your page sees them.',
  ownDistrict: 'Your district',
  ownDistrictSays: 'If you choose one, every adult can find you there and see it. It is about 17 km across.',
  ownDistrictIs: (point: string) => `About 17 km across, around ${point}. Every adult can find you there.`,
  chooseDistrict: 'Choose',
  removeDistrict: 'Remove',
  listMe: 'Let people find your page',
  listMeSays: 'Adults whom you do not know can find it by your name, and by what everybody can read about you.',

  // Recommendations
  choose: 'Recommendations, if you want them',
  chooseSays: [
    'Public tribes, events and posts, chosen by the tags and areas of your tribes and by your interests. Each says why it is here.',
    'Your chats and what you look at are never used, and your feed stays as it is. If you turn this off, what was kept for it is deleted.',
  ],
  turnOn: 'Turn on recommendations',
  turnOff: 'Turn off',
  forAdults: 'Recommendations are only for adults',
  sharedTag: (tag: string, like: string) => `Shares the tag “${tag}” with ${like}`,
  interest: (tag: string) => `“${tag}” is one of your interests`,
  nearYou: 'Near you',
  nearTribe: (like: string) => `Near ${like}`,
  notInterested: 'Not interested',
  nothing: 'Nothing to recommend yet',
  nothingSays: 'Join a tribe that has tags, or look at what is near you.',
};

export type Strings = typeof en;
