// Every screen's strings in one language, by the path of their module.

import required from './zh.ts';

export default { ...required, ...import.meta.glob<object>('/src/**/i18n/zh.ts', { eager: true, import: 'zh' }) };
