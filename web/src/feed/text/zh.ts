// Chinese, for the feed, discovery and recommendations.

import type { Words } from './en.ts';

export const zh: Words = {
  quiet: '还没有新内容',
  quietSays: '你的部落和你关注的主页的帖子会显示在这里，最新的在前。已静音的不会显示。',
  theEnd: '没有更多了。',
  partial: '你关注的主页太多，其中一些没有显示在这里。',

  lookFor: '部落、活动、频道、用户',
  words: '要查找的词',
  whatKind: '查找什么',
  kinds: { TRIBE: '部落', GATHERING: '活动', CHANNEL: '频道', PAGE: '用户' },
  all: '全部',
  kind: { TRIBE: '部落', CHANNEL: '频道', PAGE: '主页' },
  nearMe: '我附近',
  nearSays: '约 25 公里以内。服务器只会得知一个约 17 公里宽的区域，且不会保存。',
  withoutTag: (tag) => `去掉标签 ${tag}`,
  results: '结果',
  noneSays: '试试少用几个词。隐藏的部落无法被找到，请向成员索要链接。',
  typeAName: '请输入名字',
  typeANameSays: '这里只能找到自愿被找到的成年人。',
  needsConnection: '连接到服务器后才能查找。',
  tooOften: '你查找得太频繁了，几秒后会继续。',
  joined: '已加入',
  listMe: '让别人找到你的主页',
  listMeSays: '你不认识的成年人可以通过你的名字和所有人可见的简介找到它。',

  choose: '推荐，由你决定',
  chooseSays: [
    '根据你的部落的标签和区域以及你的兴趣，挑选公开的部落、活动和帖子。每一项都会说明原因。',
    '你的聊天和浏览记录绝不会被使用，你的动态也保持不变。关闭后，为此保存的内容会被删除。',
  ],
  turnOn: '开启推荐',
  turnOff: '关闭',
  forAdults: '推荐仅向成年人提供',
  sharedTag: (tag, like) => `与“${like}”有相同的标签“${tag}”`,
  interest: (tag) => `“${tag}”是你的兴趣之一`,
  nearYou: '在你附近',
  nearTribe: (like) => `在“${like}”附近`,
  notInterested: '不感兴趣',
  nothing: '暂时没有可推荐的内容',
  nothingSays: '加入一个有标签的部落，或看看附近有什么。',
};
