// English strings for link previews and contact cards.

export const en = {
  linkPreviews: 'Link previews',
  linkPreviewsHint:
    'The server opens the links that you type, to add a title and an image. Sites never see your IP address.',
  shareContact: 'Share a contact',
  enterNumber: 'Enter a number',
  name: 'Name',
  phoneNumber: 'Phone number',
  invalidNumber: 'Enter a phone number, such as +1 202 555 0123',
  viewProfile: 'View profile',
};

export type Strings = typeof en;
