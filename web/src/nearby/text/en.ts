// English, for the screen Nearby. The type of the other languages is this one's.

export const en = {
  whoSees: 'Who can see you nearby',
  hidden: 'You are hidden',
  hiddenSays: 'Show yourself to see who is nearby.',
  hiding: 'Hiding you',
  hidingSays: 'Others can see you until the server is reached.',
  showFor: (time: string) => `Show me for ${time}`,
  otherTime: 'Shorter or longer',
  howLong: 'For how long',
  locating: 'Finding your area…',

  ifShown: 'If you show yourself',
  facts: [
    ['Others can know your area', 'In a town it is about 1 km wide, in the country up to 20 km. They cannot know where in it you are.'],
    ['Strangers see you, too', 'Whoever is shown nearby sees your name and profile, and you see theirs. You can limit this under Privacy.'],
    ['Your position stays in this browser', 'The server gets only the cell of the map that you are in.'],
    ['It ends by itself', 'You can also hide at any time. From then on nobody learns anything new.'],
  ] as [string, string][],

  consentAsk: 'Show your area to others?',
  consentSays: [
    'You agree that this server shows people nearby in which area you are, each time for as long as you choose.',
    'Assume that anybody who may see you there can find out this area, also from far away. The areas of your home and your work together can tell who you are.',
    'This browser remembers places where you stay, so that it always names the same area there. It forgets them when you sign out or withdraw your consent, which you can do at any time in the settings, under “About your data”.',
  ],
  agree: 'Agree and show me',

  shown: 'You are shown',
  left: (time: string) => `${time} left`,
  until: (when: string) => `Until ${when}`,
  fromNow: (time: string) => `${time} from now`,
  hide: 'Hide',
  neverOnMap: 'People nearby see you in a list like this one, never on a map.',
  moved: (when: string) => `You are in another area now. Others see that from ${when} on.`,
  elsewhere: 'Another of your devices says where you are.',
  updateArea: 'Update my area now',
  useThisDevice: 'Use this device instead',

  within: (km: number) => `Within ${km} km`,
  morePeople: 'Show more people',
  nobody: 'Nobody is shown nearby',
  nobodySays: 'People appear here while they show themselves, too.',
  listOffline: 'You are offline. The list comes with the connection.',
  listLater: 'The server has not answered. The list is asked for again in a minute.',

  met: 'Met',
  metSays: 'only your phone knows where',
  metOff: 'Hear hours later whom your phone has been next to, if they want that, too.',
  metTurnOn: 'Turn on',
  metNobody: 'Nobody yet. Your phone meets others by Bluetooth, and you hear of it hours later.',
  metAsk: 'Hear whom you have met?',
  metAskSays: [
    'If your phone and another one are next to each other for five minutes, and you both have this on, each of you sees the other’s name and profile hours later, with the time of day.',
    'The server learns that you two have met, and not where. Somebody who has stood next to you can find out who you are, and remembers where that was. Whom you leave out of Nearby under Privacy does not hear of you.',
    'It needs an app on your phone, and phones in pockets only find each other sometimes. If you withdraw your consent in the settings, under “About your data”, all of it is deleted.',
  ],
  metAgree: 'Agree and turn on',
  metWhen: { night: (day: string) => `${day}, before dawn`, morning: (day: string) => `${day}, morning`, afternoon: (day: string) => `${day}, afternoon`, evening: (day: string) => `${day}, evening` },
  wave: 'Wave',
  waved: 'Waved',
  wavedSays: 'They only hear of it if they wave, too',
  bothWaved: 'You both waved',
  write: 'Write',
  forget: (name: string) => `Forget ${name}`,
  forgetSays: 'You disappear from each other’s list. A chat that you have stays.',
  forgetDo: 'Forget',

  yourArea: 'Your area',
  thisMuch: 'Others can know this much',
  mapSays: (width: string) => `Map of your area, which is about ${width} wide`,
  noArea: 'No area is shown',
  noAreaSays: 'Yours is drawn here when you show yourself',

  troubles: {
    denied: 'This page may not know where you are. Allow location for it in the settings of your browser, and try again.',
    noFix: 'Your browser cannot find out where you are. Check that location is turned on for this device.',
    noService: 'This browser tells no location to this page. It needs an address that begins with https.',
    offline: 'You are offline. Try again when you have a connection.',
    noAnswer: 'The server has not answered, and nothing is sent again by itself. Check above whether you are shown.',
    withdrawn: 'You are hidden now, because your browser no longer lets this page know where you are.',
  },
};

export type Words = typeof en;
