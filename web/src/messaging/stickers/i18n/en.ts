// English strings for stickers. The other languages must match this type.

export const en = {
  builtinTitle: 'Kit the Fox',
  packs: 'Sticker packs',
  newPack: 'New pack',
  editPack: 'Edit pack',
  viewPack: 'View pack',
  clear: 'Clear',
  install: 'Add stickers',
  uninstall: 'Remove stickers',
  shareLink: 'Link to this pack',
  packName: 'Pack name',
  editorHint:
    'Anyone who gets one of these stickers or the link can see and add the whole pack. Your name isn’t shown.',
  addImages: 'Add images',
  preparing: 'Preparing images…',
  saving: 'Saving…',
  savedWhenOnline: 'Will be saved when you’re online',
  deleteTitle: 'Delete sticker pack?',
  deleteHint: 'The pack will be deleted for everyone. Stickers that were already sent stay in their chats.',
  unavailable: 'Sticker unavailable',
  offline: 'Connect to the internet to load stickers.',
  emojiFor: (n: number) => `Emoji for sticker ${n}`,
  moveEarlier: (n: number) => `Move sticker ${n} earlier`,
  moveToEnd: 'Move sticker 1 to the end',
  removeSticker: (n: number) => `Remove sticker ${n}`,
  packFull: (limit: number) => `A pack can have up to ${limit} stickers.`,
  notImage: (name: string) => `Can’t open ${name}. Choose a PNG, JPEG, WebP or GIF image.`,
  madeStill: (name: string, side: number, megabytes: number) =>
    `${name} won’t move. An animated sticker must be a GIF, WebP or PNG of up to ${side} × ${side} pixels and ${megabytes} MB.`,
  tooManyPixels: (name: string, megapixels: number) =>
    `${name} is too large. Choose an image of up to ${megapixels} megapixels.`,
};

export type Strings = typeof en;
