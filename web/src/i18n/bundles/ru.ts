// The shared strings and those of the required folders in one language, by the path of their module.

export default import.meta.glob<object>(
  [
    '/src/i18n/ru.ts',
    '/src/identity/{legal,accounts}/i18n/ru.ts',
    '/src/users/{people,start}/i18n/ru.ts',
    '/src/chats/{groups,folders,public}/i18n/ru.ts',
    '/src/messaging/{cards,search,stickers,files,push}/i18n/ru.ts',
  ],
  { eager: true, import: 'ru' },
);
