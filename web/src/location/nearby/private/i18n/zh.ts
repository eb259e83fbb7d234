import type { Strings } from './en.ts';

export const zh: Strings = {
  privatePlaces: '私密地点',
  noPrivate: '在家或公司时自动隐身',
  privateCount: (n) => `此浏览器已保存 ${n} 个`,
  privateDescription: [
    '进入私密地点 250 米内将自动隐身，定位不准时范围更大。之后需手动重新开启可见。',
    '页面在前台时，每 15 分钟检查一次位置。他人可能注意到你隐身的时间和区域。',
    '私密地点仅保存在此浏览器中，其他设备需单独添加。退出登录或撤回同意后即删除。',
  ],
  neverHere: '添加当前位置',
  marked: '已添加私密地点。',
  privatePlace: (n) => `地点 ${n}`,
  markedOn: (when) => `添加于 ${when}`,
  deletePrivate: (n) => `删除地点 ${n}`,
  privateFull: (max) => `最多添加 ${max} 个私密地点，请先删除一个。`,
};
