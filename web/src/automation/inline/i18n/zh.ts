import type { Strings } from './en.ts';

export const zh: Strings = {
  warning: (bot) => `你在 @${bot} 之后输入的所有内容都会发送给该机器人的开发者，对方还能看到你的名字、用户名和头像。`,
  allow: '允许',
  frequent: '常用机器人',
  resultsFrom: (bot) => `来自 @${bot} 的结果`,
  result: (n) => `结果 ${n}`,
  searching: '正在搜索…',
  noResults: '没有结果',
  showMore: '显示更多',
  chooseChat: '选择聊天',
  inlineBots: '内联机器人',
  allowedHint: (bot) => `会收到你在 @${bot} 之后输入的内容`,
  revoke: '撤销',
};
