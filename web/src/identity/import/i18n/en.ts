export const en = {
  title: 'Import data',
  checking: 'Checking the file…',
  preview: (date: string) => `Exported: ${date}. The details you choose replace your current ones.`,
  empty: 'This export has nothing to import.',
  parts: { privacy: 'Privacy settings', profile: 'Name and bio', photo: 'Profile photo', posts: 'Your posts' },
  postsHint: (count: string) => `${count} found. They’re added to your page, visible only to you.`,
  unsupported: (count: string) => `Posts that can’t be imported because of their type or files: ${count}.`,
  notImported:
    'Chats, contacts, blocked users and privacy exceptions aren’t imported. You can read them in the export.',
  start: 'Import',
  stop: 'Stop',
  done: 'Done',
  progress: (done: string, total: string) => `Importing: ${done} of ${total}. Keep this window open.`,
  finished: 'Import finished.',
  stopped: 'The import was interrupted. To continue, import the same file again.',
  outcomes: { imported: 'Imported:', existing: 'Already in your account:', failed: 'Not imported:' },
  problems: {
    notAnExport: 'This file isn’t a Kith data export. Choose the ZIP file exactly as you downloaded it.',
    incomplete: 'This file is incomplete or unreadable. Download the export again.',
    altered: 'This export was changed or damaged after it was created. Download it again.',
    newerFormat: 'This export is from a newer version of Kith. Ask the operator to update this server.',
    tooLarge: 'This export is too large to import.',
    needsHttps: 'Importing requires a secure (HTTPS) connection.',
  },
};

export type Strings = typeof en;
