// Chinese strings for link previews and contact cards.

import type { Strings } from './en.ts';

export const zh: Strings = {
  linkPreviews: '链接预览',
  linkPreviewsHint: '服务器会打开你输入的链接，以添加标题和图片。网站不会看到你的 IP 地址。',
  shareContact: '分享联系人',
  enterNumber: '输入号码',
  name: '姓名',
  phoneNumber: '电话号码',
  invalidNumber: '请输入电话号码，例如 +86 138 0013 8000',
  viewProfile: '查看资料',
};
