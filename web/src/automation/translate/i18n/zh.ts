import type { Strings } from './en.ts';

export const zh: Strings = {
  text: {
    title: '翻译消息',
    description: '所选消息将发送给翻译服务。翻译整个聊天时，你浏览的消息都会被发送。',
    mind: '文本中的姓名会一并发送。译文仅自己可见，可能不准确。可在设置中关闭。',
    working: '正在翻译',
    empty: '没有需要翻译的内容。',
  },
  voice: {
    title: '语音转文字',
    description: '所选语音消息和视频的声音（最长 5 分钟）将发送给转写服务。',
    mind: '声音可能暴露说话人的身份。文字仅自己可见，可能不准确。可在设置中关闭。',
    working: '正在转写',
    empty: '未识别到语音。',
  },
  reviewed: (names) => `AI 模型生成的译文还会发送给 ${names} 进行内容审核。`,
  local: '在本服务器上',
  elsewhere: '外部服务',
  never: '不含你的身份、发送者及所在聊天',
  privacy: '隐私政策',
  register: '第三方信息共享清单',
  into: '翻译成',
  yes: '同意',
  no: '暂不',
  made: (from, to) => (from ? `机器翻译 · ${from} → ${to}` : `机器翻译 · ${to}`),
  heard: '自动转写',
  translating: '翻译为：',
  notNow: '此功能暂不可用。',
};
