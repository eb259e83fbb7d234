// English strings for sanctions and appeals. The other languages must match this type.

export const en = {
  kinds: {
    LIMITED: 'Account limited',
    SUSPENDED: 'Account suspended',
    REMOVED: 'Content removed',
    DELISTED: 'Hidden from the public',
  },
  effects: {
    LIMITED:
      'You can reply, write in private groups, and message people who have you as a contact. You can’t contact strangers, send invitations or write in public places.',
    SUSPENDED: 'You can still contact support, export your data or delete your account.',
    DELISTED: 'It doesn’t appear in search, and only members can read it.',
  },
  states: {
    ACTIVE: 'Active',
    ENDED: 'Expired',
    LIFTED: 'Lifted',
  },
  noLimits: 'Your account has no restrictions',
  noLimitsHint: 'If moderators limit your account or remove your content, you can see why and appeal here.',
  rule: 'Reason',
  concerns: 'Concerns',
  removed: 'Removed',
  decided: 'Decided',
  byStaff: 'Moderators',
  byTribe: 'Tribe moderators',
  automated: 'Automatically, without human review',
  ends: 'Ends',
  indefinite: 'No end date',
  limitedNotice: 'Your account is limited.',
  limitedHere: 'You can’t write here while your account is limited.',
  contentNotice: 'Moderators removed or hid some of your content.',
  appeal: 'Appeal',
  appealField: 'Why is this decision wrong?',
  appealHint: 'A moderator will review the decision. You can appeal it only once.',
  sendAppeal: 'Send appeal',
  appealOpen: 'Appeal in review',
  viewAppeal: 'View appeal',
  action: 'Action',
  actions: {
    LIMITED: 'Limit account',
    SUSPENDED: 'Suspend account',
    DELISTED: 'Delist',
  },
  duration: 'Duration',
  removeContent: 'Remove the content',
  appealed: 'Appealed decision',
  history: 'This user’s sanctions',
  lift: 'Lift',
  liftField: 'Why are you lifting it?',
  liftHint: 'Only staff will see this note.',
};

export type Strings = typeof en;
