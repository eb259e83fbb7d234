import type { Strings } from './en.ts';

export const zh: Strings = {
  title: '导入数据',
  checking: '正在检查文件…',
  preview: (date) => `导出时间：${date}。所选资料将替换当前资料。`,
  empty: '此文件中没有可导入的内容。',
  parts: { privacy: '隐私设置', profile: '姓名和简介', photo: '头像', posts: '你的帖子' },
  postsHint: (count) => `共 ${count} 条，将添加到你的主页，仅自己可见。`,
  unsupported: (count) => `有 ${count} 条帖子因类型或文件问题无法导入。`,
  notImported: '聊天、联系人、黑名单和隐私例外不会导入，你可以在导出文件中查看。',
  start: '导入',
  stop: '停止',
  done: '完成',
  progress: (done, total) => `正在导入：${done}/${total}。请勿关闭此窗口。`,
  finished: '导入完成。',
  stopped: '导入已中断。再次导入同一文件即可继续。',
  outcomes: { imported: '已导入：', existing: '账号中已有：', failed: '未导入：' },
  problems: {
    notAnExport: '这不是 Kith 导出的数据。请选择下载的原始 ZIP 文件。',
    incomplete: '文件不完整或无法读取，请重新下载。',
    altered: '文件在导出后被修改或已损坏，请重新下载。',
    newerFormat: '此文件来自更新版本的 Kith，请联系运营者升级服务器。',
    tooLarge: '文件过大，无法导入。',
    needsHttps: '导入需要安全连接（HTTPS）。',
  },
};
