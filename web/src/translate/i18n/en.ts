export const en = {
  text: {
    title: 'Translate messages',
    says: 'A translator gets the messages that you choose, or those that you see in a chat that you have translated.',
    mind: 'Names that are written in a message go with it. Only you see the translation, and it can be wrong. The operator may have another service check it for harm. You can turn this off in the settings.',
    working: 'Translating',
    empty: 'There is nothing to translate.',
  },
  voice: {
    title: 'Turn voice into text',
    says: 'A service gets the voice messages that you choose, of up to five minutes, and writes them down.',
    mind: 'A voice can be recognised. Only you see the text, and it can be wrong. You can turn this off in the settings.',
    working: 'Listening',
    empty: 'No words were heard.',
  },
  local: 'On this server',
  elsewhere: 'Outside this server',
  never: 'Not who you are, who sent it, or in which chat',
  privacy: 'Its privacy policy',
  register: 'Who else gets data',
  into: 'Translate into',
  yes: 'Agree',
  no: 'Not now',
  made: (from: string | undefined, to: string): string =>
    from ? `By machine · ${from} → ${to}` : `By machine · ${to}`,
  heard: 'Written by a machine',
  translating: 'This chat is translated:',
  notNow: 'The server cannot do this right now.',
  noConnection: 'There is no connection.',
};

export type Strings = typeof en;
