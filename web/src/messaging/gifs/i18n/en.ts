// English strings for GIFs. The other languages must match this type.

export const en = {
  search: (provider: string) => `Search ${provider}`,
  saved: 'Saved',
  popular: 'Popular',
  results: 'Search results',
  clear: 'Clear',
  unsave: 'Delete from Saved Messages',
  showMore: 'Show more',
  empty: 'GIFs that you send or add to Saved Messages appear here.',
  unavailable: 'GIF search isn’t available right now.',
  notLoaded: 'Couldn’t load this GIF. Try again.',
  searchWarning: 'GIF search isn’t end-to-end encrypted. The server sees what you search for and which GIF you choose.',
  searchAnyway: 'Search anyway',
};

export type Strings = typeof en;
