// The shared strings and those of the required folders in one language, by the path of their module.

export default import.meta.glob<object>(
  [
    '/src/i18n/zh.ts',
    '/src/identity/{legal,accounts}/i18n/zh.ts',
    '/src/users/{people,start}/i18n/zh.ts',
    '/src/chats/{groups,folders,public}/i18n/zh.ts',
    '/src/messaging/{cards,search,stickers,files,push}/i18n/zh.ts',
  ],
  { eager: true, import: 'zh' },
);
