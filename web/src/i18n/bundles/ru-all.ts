// Every screen's strings in one language, by the path of their module.

import required from './ru.ts';

export default { ...required, ...import.meta.glob<object>('/src/**/i18n/ru.ts', { eager: true, import: 'ru' }) };
