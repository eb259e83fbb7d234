import { formatDecimal } from '../../../../src/i18n/locale.ts';
import type { Strings } from './en.ts';

export const zh: Strings = {
  sync: '同步通讯录',
  syncDescription: '你同意在打开应用时上传此手机的联系人。在你于此处或此手机上删除之前，它们会保留在服务器上。',
  syncing: '正在同步…',
  synced: (n) => `已同步 ${formatDecimal(n)} 个号码。`,
  offline: '联网后将同步通讯录。',
  limited: '仅同步你选择的联系人。可在手机设置中选择更多。',
  callingCode: '用于无区号号码的国家/地区代码：',
  useCode: '使用此代码',
  openSettings: '打开设置',
  readFailed: '无法读取通讯录，请稍后再试。',
  stoppedBy: {
    permission: '同步已关闭。请在手机设置中允许访问通讯录，然后重新开启。',
    consent: '同步已关闭：你的同意已撤回或需要重新确认。',
  },
};
