// Chinese strings for the thread panels.

import type { Strings } from './en.ts';

export const zh: Strings = {
  comments: '评论',
  thread: '话题',
  root: '首条消息',
  showInChat: '在聊天中查看',
  follow: '关注话题',
  mute: '话题免打扰',
  unfollow: '取消关注',
  notifications: {
    FOLLOWING_UNSPECIFIED: '话题通知：未关注',
    FOLLOWED: '话题通知：已关注',
    MUTED: '话题通知：免打扰',
  },
  unavailable: '无法查看此话题',
  unavailableWhy: '话题已被删除，或你无权查看。',
  offline: '无网络连接',
  offlineWhy: '恢复连接后会自动打开此话题。',
  commentsOff: '评论已关闭。',
  cannotReply: '你不能在此话题中回复。',
  encryptedNote: '在加密群组中，回复也会显示在聊天里。',
  noThreads: '还没有话题',
  noThreadsHint: '打开消息的菜单，选择“在话题中回复”。',
  older: '显示更早的话题',
};
