import type { Strings } from './en.ts';

export const zh: Strings = {
  choose: '选择地点',
  town: '城市，或纬度和经度',
  towns: '城市',
  says: '你输入的内容只留在这台设备上。城市名称来自 GeoNames。',
  none: '这里只有较大的城市。请试试拼音或附近的城市，或粘贴地图上的坐标，例如 48.86, 2.35。',
};
