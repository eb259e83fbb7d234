import type { Strings } from './en.ts';

export const zh: Strings = {
  choose: '选择地点',
  town: '城市或经纬度',
  towns: '城市',
  description: '搜索仅在本机进行。城市数据来自 GeoNames。',
  chooseFirst: '请从列表中选择位置，或清空此栏。',
  none: '未找到。请尝试拼音、附近的大城市或坐标，例如 48.86, 2.35。',
};
