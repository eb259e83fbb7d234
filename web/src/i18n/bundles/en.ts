// Every screen's strings in one language, by the path of their module.

export default import.meta.glob<object>('/src/**/i18n/en.ts', { eager: true, import: 'en' });
