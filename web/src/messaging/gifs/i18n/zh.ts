import type { Strings } from './en.ts';

export const zh: Strings = {
  search: (provider) => `搜索 ${provider}`,
  saved: '已收藏',
  popular: '热门',
  results: '搜索结果',
  clear: '清除',
  unsave: '从收藏夹删除',
  showMore: '显示更多',
  empty: '你发送或添加到收藏夹的 GIF 会显示在这里。',
  unavailable: 'GIF 搜索暂时不可用。',
  notLoaded: '无法加载此 GIF，请重试。',
  searchWarning: 'GIF 搜索没有端到端加密。服务器能看到你的搜索内容和所选的 GIF。',
  searchAnyway: '仍要搜索',
};
