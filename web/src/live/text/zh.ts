import type { Words } from './en.ts';

export const zh: Words = {
  sendHere: '发送我现在的位置',
  sendHereSays: '只有一个点，会像其他消息一样保留。',
  share: (time) => `共享我的实时位置 ${time}`,
  shareSays: '此页面在前台时会持续更新，结束后即删除。',
  howLong: '共享时长',
  locating: '正在确定你的位置…',
  offline: '此操作需要网络连接。',
  rough: '浏览器只知道你的大致位置，因此不会发送。手机定位更准确。',

  consentAsk: '共享你的实时位置？',
  consentSays: [
    '开始时在此聊天中的人会看到你的准确位置，直到你停止或时间结束。',
    '之后加入的人、被你屏蔽或在隐私设置中排除的人看不到。如果你未满 18 岁，通常只有你的联系人、好友和监护人能看到。',
    '服务器只保存你最近的位置，并在结束时删除。其他人可以记下他们看到的内容。',
    '你可以随时在设置中撤回同意。',
  ],
  agree: '同意并共享',

  sharingIn: (chat) => `你正在共享实时位置：${chat}`,
  elsewhere: '来自另一台设备',
  left: (time) => `还剩 ${time}`,
  updated: (at) => `更新于 ${at}`,
  noPoint: '暂无可显示的位置',
  stop: '停止',
  stopping: '正在停止…',
  ended: '已结束',

  showAll: '查看所有共享实时位置的人',
  mapOf: (names) => `地图，上方为北：${names}`,
  nobody: '这里已没有人共享实时位置。',
  openMap: '在 OpenStreetMap 中打开',
  shareForDistances: '共享你自己的实时位置后，可以看到彼此的距离，并在对方靠近时收到提醒。',
  tellNear: '有人靠近时提醒',
  tellNearSays: '双方都会收到提醒。',
  never: '关闭',
  cameNear: (name, far, at) => `${name} 就在附近：${at} 时相距 ${far}`,
};
