import { chinese } from '../../../i18n/plural.ts';
import type { Strings } from './en.ts';

export const zh: Strings = {
  connectTitle: '连接智能体',
  asks: (account) => `请求使用你的账号（${account}）。请选择允许它读取的聊天。`,
  goesTo: (host) => `访问权限将授予 ${host}。名称由智能体自行填写，请仅在信任该网站时继续。`,
  goesToDevice: (host) =>
    `访问权限将授予本设备上的程序（${host}）。任何程序都可以使用这个名称，请仅在你刚刚发起连接时继续。`,
  maySend: '允许发送消息',
  maySendDescription: (name) => `它将以你的名义发送，并标注“通过 ${name}”。`,
  consent:
    '你同意将这些聊天中的历史消息和新消息提供给该智能体及其 AI 服务商。加密聊天无法共享。你可以在设置中断开连接。',
  allow: '允许',
  deny: '拒绝',
  returning: '已连接，正在返回智能体…',
  invalidRequest: '此智能体的请求无效，无法连接。',
  returnTo: (host) => `返回 ${host}`,
  adultsOnly: '只有成年人可以连接智能体。',

  unavailable: '此服务器不允许连接智能体。',
  howToConnect: '如需连接 AI 智能体，请在其中将此地址添加为 MCP 服务器。',
  reads: '可读取',
  readsAndSends: '可读取和发送',
  noChats: '没有聊天',
  connected: '连接时间',
  chooseChats: '选择聊天',
  disconnect: '断开连接',
  disconnectQuestion: (name) => `断开与 ${name} 的连接？`,
  disconnectDescription: '智能体将立即失去访问权限，但可能保留已读取的内容。',

  receipts: '活动记录',
  noReceipts: '暂无活动记录',
  tools: {
    list_chats: '列出聊天',
    catch_up: '读取未读消息',
    search_messages: '搜索',
    read_messages: '读取聊天',
    send_message: '发送消息',
  },
  refused: '未成功',
  read: chinese('读取了 # 条消息'),
  sent: '发送了 1 条消息',
};
