// Every screen's strings in one language, by the path of their module.

import required from './en.ts';

export default { ...required, ...import.meta.glob<object>('/src/**/i18n/en.ts', { eager: true, import: 'en' }) };
