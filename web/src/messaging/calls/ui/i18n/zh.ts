import type { Strings } from './en.ts';

export const zh: Strings = {
  call: '通话',
  join: '加入通话',
  full: '通话人数已满',
  callAgain: '再次呼叫',
  callBack: '回拨',
  records: {
    outgoing: '呼出通话',
    incoming: '呼入通话',
    group: '群通话',
    unanswered: '未接通的通话',
    failed: '中断的通话',
  },
  voice: '语音',
};
