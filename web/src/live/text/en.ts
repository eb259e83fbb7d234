export const en = {
  sendHere: 'Send where I am now',
  sendHereSays: 'One point. It stays like any other message.',
  share: (time: string) => `Share my live location for ${time}`,
  shareSays: 'It is updated while this page is in front, and deleted when it ends.',
  howLong: 'For how long',
  locating: 'Finding out where you are…',
  offline: 'This needs a connection.',
  rough: 'Your browser knows only roughly where you are, so nothing is sent. A phone knows it better.',

  consentAsk: 'Share your live location?',
  consentSays: [
    'Those who are in the chat when you begin see exactly where you are, until you stop or the time is over.',
    'People who join later do not, nor do those whom you have blocked or left out under Privacy. If you are under 18, usually only your contacts, friends and guardian do.',
    'The server keeps only your last position, and deletes it at the end. Others can write down what they see.',
    'You can take this back in Settings at any time.',
  ],
  agree: 'Agree and share',

  sharingIn: (chat: string) => `You are sharing your live location: ${chat}`,
  elsewhere: 'from another device',
  left: (time: string) => `${time} left`,
  updated: (at: string) => `Updated at ${at}`,
  noPoint: 'No position to show',
  stop: 'Stop',
  stopping: 'Stopping…',
  ended: 'Ended',

  showAll: 'Show everybody who shares a live location',
  mapOf: (names: string) => `Map with north at the top: ${names}`,
  nobody: 'Nobody shares a live location here any more.',
  openMap: 'Open in OpenStreetMap',
  shareForDistances: 'Share your own live location to see how far away they are, and to be told when they come near.',
  tellNear: 'Alert when somebody is near',
  tellNearSays: 'Both of you are told.',
  never: 'Off',
  cameNear: (name: string, far: string, at: string) => `${name} is near: ${far} away at ${at}`,
};

export type Words = typeof en;
