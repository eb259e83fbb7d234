import type { Strings } from './en.ts';

export const zh: Strings = {
  text: {
    title: '翻译消息',
    says: '翻译服务会收到你选择的消息，或你在已开启翻译的聊天中看到的消息。',
    mind: '消息中写到的名字会一并发送。译文只有你能看到，且可能有误。运营方可能会请其他服务检查译文是否有害。你可以在设置中关闭。',
    working: '正在翻译',
    empty: '没有需要翻译的内容。',
  },
  voice: {
    title: '语音转文字',
    says: '转写服务会收到你选择的语音消息（最长五分钟），并将其转成文字。',
    mind: '声音可能被辨认出来。文字只有你能看到，且可能有误。你可以在设置中关闭。',
    working: '正在转写',
    empty: '没有听到说话声。',
  },
  local: '在本服务器上',
  elsewhere: '在本服务器之外',
  never: '不包括你是谁、谁发送的、在哪个聊天中',
  privacy: '其隐私政策',
  register: '还有谁会获得数据',
  into: '翻译成',
  yes: '同意',
  no: '暂不',
  made: (from, to) => (from ? `机器翻译 · ${from} → ${to}` : `机器翻译 · ${to}`),
  heard: '由机器转写',
  translating: '正在翻译此聊天：',
  notNow: '服务器暂时无法完成此操作。',
  noConnection: '没有网络连接。',
};
