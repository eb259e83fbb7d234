// English strings for calls inside a chat. The other languages must match this type.

export const en = {
  call: 'Call',
  join: 'Join call',
  full: 'Call is full',
  callAgain: 'Call again',
  callBack: 'Call back',
  records: {
    outgoing: 'Outgoing call',
    incoming: 'Incoming call',
    group: 'Group call',
    unanswered: 'Unanswered call',
    failed: 'Failed call',
  },
  voice: 'Voice',
};

export type Strings = typeof en;
