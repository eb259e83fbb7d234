export const en = {
  text: {
    title: 'Translate messages',
    description:
      'Messages you translate are sent to a translation service. If you translate a whole chat, each message you view is sent.',
    mind: 'Any names in the text are sent too. Translations are visible only to you and may be inaccurate. You can turn this off in Settings.',
    working: 'Translating',
    empty: 'Nothing to translate.',
  },
  voice: {
    title: 'Transcribe audio',
    description:
      'The audio of voice messages and videos you select (up to 5 minutes long) is sent to a transcription service.',
    mind: 'Speakers may be identifiable by voice. Transcripts are visible only to you and may be inaccurate. You can turn this off in Settings.',
    working: 'Transcribing',
    empty: 'No speech detected.',
  },
  reviewed: (names: string) =>
    `Translations by an AI model are also sent to ${names} to be checked for harmful content.`,
  local: 'On this server',
  elsewhere: 'External service',
  never: 'Not shared: your identity, the sender or the chat',
  privacy: 'Privacy policy',
  register: 'Third-party services',
  into: 'Translate to',
  yes: 'Agree',
  no: 'Not now',
  made: (from: string | undefined, to: string): string =>
    from ? `Auto-translated · ${from} → ${to}` : `Auto-translated · ${to}`,
  heard: 'Auto-transcribed',
  translating: 'Translating to',
  notNow: 'This feature is currently unavailable.',
};

export type Strings = typeof en;
