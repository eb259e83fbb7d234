import type { Strings } from './en.ts';

export const zh: Strings = {
  getStarted: '可以从这里开始。',
  findPerson: '查找用户',
  findPersonHint: '按用户名搜索',
  shareLink: '分享你的邀请链接',
  shareLinkHint: '朋友打开后即可给你发消息',
  createGroup: '创建群组',
  createGroupHint: '然后通过链接邀请他人',
  publicChats: '浏览公开聊天',
  publicChatsHint: '对所有人开放的群组和频道',
  discover: '发现',
  discoverHint: '部落、活动和用户',
  qrCode: '邀请链接二维码',
  share: '分享',
};
