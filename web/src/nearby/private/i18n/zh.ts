import type { Strings } from './en.ts';

export const zh: Strings = {
  privatePlaces: '私密地点',
  noPrivate: '在家或工作地点时不显示',
  privateCount: (n) => `此浏览器中有 ${n} 个`,
  privateSays: [
    '在私密地点 250 米以内，这个浏览器会隐藏你；如果它只知道你的大致位置，范围会更大。在你再次显示自己之前，你会一直隐藏。',
    '此页面在前台时，它每 15 分钟检查一次。别人可能注意到你何时、从哪个区域消失。',
    '只有这个浏览器知道这些地点，所以请在你的其他设备上也标记。退出登录或撤回同意后，这些地点会被删除。',
  ],
  neverHere: '永不在这里显示我',
  marked: '你所在的地点已设为私密。',
  privatePlace: (n) => `地点 ${n}`,
  markedOn: (when) => `标记于 ${when}`,
  deletePrivate: (n) => `删除地点 ${n}`,
  privateFull: (most) => `最多可以有 ${most} 个私密地点。删除一个后才能再标记。`,
};
