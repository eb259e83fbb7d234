import type { Strings } from './en.ts';

export const zh: Strings = {
  title: '公开聊天',
  search: '搜索群组和频道',
  none: '还没有公开聊天',
  noneHint: '打开你拥有的群组或频道，点按名称，然后选择“设为公开”。',
  showMore: '显示更多',
  notFound: (name) => `未找到用户名 @${name}`,
  link: '公开链接',
  private: '私密聊天',
  privateHint: '只有成员可以阅读消息',
  makePublic: '设为公开',
  makePublicHint: '此服务器上的任何人都能找到此聊天并阅读新消息。之前的消息仍然只有已加入的人可见。',
  renameHint: '更改用户名后，旧链接将失效。',
  makePrivate: '设为私密',
  makePrivateAsk: '将此聊天设为私密？',
  makePrivateHint: '公开链接将失效，用户名可能被他人使用。现有成员不受影响，新成员需要邀请才能加入。',
  noMessages: '还没有公开消息',
};
