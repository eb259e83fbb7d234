import type { Strings } from './en.ts';

export const zh: Strings = {
  whenAway: '即使关闭 Kith，也能收到新消息通知。',
  here: '显示通知',
  hereSays: '开启即表示同意使用浏览器的推送服务。该服务可获知发送时间，但无法读取内容。',
  unsupported: '此浏览器不支持通知。在 iPhone 或 iPad 上，请将 Kith 添加到主屏幕后打开。',
  notOffered: '此服务器不支持浏览器通知。',
  denied: '通知已被禁用，请在浏览器的网站设置中开启。',
  noService: '无法连接推送服务。无痕窗口和部分浏览器不支持推送。',
  needsConnection: '请联网后开启通知。',

  allDevices: '所有设备',
  pause: '勿扰模式',
  pauseSays: '仅接收安全提醒。',
  quiet: '免打扰时段',
  quietSays: (zone) => `每天定时关闭通知。时区：${zone}。`,
  from: '开始',
  until: '结束',

  ofWhat: '通知类型',
  types: {
    DIRECT: '私聊',
    GROUP: '群组',
    CHANNEL: '频道',
    TRIBE: '部落里的帖子',
    PAGE: '我关注的人的帖子',
    THREAD: '对我的帖子和评论的回复',
  },
  people: {
    requests: '好友申请',
    friends: '新好友',
    followers: '新关注者和关注申请',
    contacts: '联系人加入 Kith',
  },
  mentions: '@我的消息',
  mentionsSays: '免打扰的聊天也会提醒。',
  never: '消息请求和隐藏的聊天不会通知。大型群组和频道默认仅在有人@你时通知。',
  everything: '通知所有消息',
  everythingSays: '人数较多时，默认仅在有人@你时通知。',

  whatIsShown: '通知显示内容',
  previews: { PREVIEW_UNSPECIFIED: '发送者和内容', SENDER: '只显示发送者', NOTHING: '只提示有新消息' },
  sample: '预览',
  sampleSender: '小雅',
  sampleText: '码头见！',
  newMessage: '新消息',
};
