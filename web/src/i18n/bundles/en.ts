// The shared strings and those of the required folders in one language, by the path of their module.

export default import.meta.glob<object>(
  [
    '/src/i18n/en.ts',
    '/src/identity/{legal,accounts}/i18n/en.ts',
    '/src/users/{people,start}/i18n/en.ts',
    '/src/chats/{groups,folders,public}/i18n/en.ts',
    '/src/messaging/{cards,search,stickers,files,push}/i18n/en.ts',
  ],
  { eager: true, import: 'en' },
);
