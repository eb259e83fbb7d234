// English, for assistants. The type of the other languages is this one's.

import { plural } from '../../i18n/plural.ts';

const days = plural('en', { one: '# day', other: '# days' });

export const en = {
  // The section
  overview: 'Overview',
  overviewSays: 'What you missed, reminders',
  assistants: 'Assistants',
  askAnything: (name: string) => `Ask ${name}`,
  readsNothingYet: 'It reads your chats only if you add them, and each answer says what it has read.',
  askHint: 'Ask about your chats',
  afresh: 'Start afresh',
  afreshAsk: 'Start afresh?',
  afreshSays: 'All questions and answers of this talk are deleted, and the assistant no longer knows them.',
  gone: 'This assistant is no longer on this server',
  tooLong: (most: number) => `A question can have up to ${most} characters`,
  fewLeft: plural('en', { one: '# question left today', other: '# questions left today' }),
  noneLeft: 'No questions are left for now. They come back one by one.',

  // The consent
  beforeYouAsk: 'Before you ask',
  gets: (name: string, provider: string) => `What you ask ${name} goes to ${provider}`,
  getsHere: (name: string) => `The model of ${name} runs on this server`,
  runsHere: (model: string) => `${model}, runs on this server`,
  runsAt: (model: string, provider: string) => `${model}, run by ${provider}`,
  policy: 'Privacy policy',
  whatItGets:
    'The model gets your question, the talk before it, and what you let it read, with the first names of those who wrote it.',
  neverGets:
    'It gets nobody’s profile, and besides your question no message that is protected, deletes itself, or whose author does not allow it.',
  reviewed: 'Questions and answers are checked for harm. The operator may use another service for that.',
  recorded: (n: number) =>
    `For ${days(n)} the server notes when you asked and which kinds of data were read. It notes no texts unless you agree to that, too.`,
  mayErr: 'Answers are generated, and can be wrong.',
  withdrawAnyTime: 'You can take your consent back in the settings.',
  agree: 'Agree and go on',
  agreeFirst: (name: string) => `${name} answers only if you have agreed.`,
  seeWhat: 'Read and agree',

  // Answers
  isAnswering: (name: string) => `${name} is answering`,
  stop: 'Stop',
  readOn: 'Show the rest',
  onlyBeginning: 'This is only the beginning of a longer answer.',
  endings: {
    STOPPED: 'This answer was stopped.',
    SILENT: 'The model fell silent, so the answer ends here. You can ask again.',
    TOO_LONG: 'The answer took too long, so it ends here.',
    TOO_LARGE: 'The answer grew too large, so it ends here.',
    FAILED: 'The model could not finish this answer. Try again in a moment.',
    BLOCKED: 'There is no answer: the question or the answer is against the rules of this server.',
    SELF_HARM: 'It sounds as if things are very hard right now.',
    UNREVIEWED: 'There is no answer, because the safety check could not be reached. Try again later.',
    WITHDRAWN: 'A permission was taken back, so this answer was dropped.',
    NO_CONSENT: 'There is no answer, because you had not agreed to use assistants.',
    QUOTA_EXCEEDED: 'You have used up your questions for now. They come back one by one.',
    BUSY: 'Your other questions are still being answered. Ask again when they are done.',
    REFUSED: 'This question cannot be answered here.',
    NO_TEXT: 'The assistant reads only text. Please write your question.',
    DROPPED: 'There is no answer, because the question, you or the assistant had gone.',
  },
  inCase: 'In case things are very hard right now',
  care: 'You do not have to get through this alone, and a person can help more than a program can. Please talk to somebody you trust, or to a helpline. If you are in danger, call your emergency number now.',
  findHelp: 'Find a free helpline in your country',
  askAlone: 'Ask in private',

  // Receipts
  source: (n: number) => `Source ${n}`,
  sources: 'Sources',
  sourceGone: 'This message is gone, or you cannot see it',
  receipt: 'Receipt',
  messages: plural('en', { one: '# message', other: '# messages' }),
  wereRead: plural('en', { one: '# message was read for this.', other: '# messages were read for this.' }),
  noneRead: 'No chats were read.',
  leftOut: plural('en', { one: '# message was left out.', other: '# messages were left out.' }),
  leftOutWhy:
    'Such messages are protected, delete themselves, or their authors or the rules of this server do not allow it.',
  partial: 'Older messages were not read.',
  partialWhy: 'There were more than the model takes at once.',
  stayed: 'The model ran on this server.',
  wentTo: (provider: string) => `Sent to ${provider}.`,
  checkedBy: (names: string) => `Sent to ${names} for a safety check.`,
  wasShown: 'The model was shown',
  fields: {
    QUESTION: 'The question',
    TALK: 'The talk before it',
    MESSAGES: 'Messages with their times and chats',
    NAMES: 'First names',
    TAGS: 'Interests',
    AREA: 'The area',
    RECOMMENDATIONS: 'Recommendations',
    IS_MINOR: 'That you are a minor',
  },

  // What it can read
  canRead: 'It can read',
  scopes: {
    MESSAGES: 'Chosen messages',
    TAGS: 'Your interests',
    AREA: 'Where you are',
    RECOMMENDATIONS: 'Your recommendations',
  },
  personal: {
    TAGS: 'Your tags, for a day',
    AREA: 'To about 10 km, for a day',
    RECOMMENDATIONS: 'Tribes and events, for a day',
  },
  leftChat: 'A chat that you have left',
  since: (when: string) => `Since ${when}`,
  between: (from: string, to: string) => `From ${from} to ${to}`,
  latest: 'The latest messages',
  until: (when: string) => `Until ${when}`,
  nextQuestion: 'The next question only',
  addChat: 'Add a chat or a tribe',
  neverReads:
    'It never reads messages that are protected or delete themselves, nor those of people who do not allow it.',
  model: 'Model',
  leftToday: 'Left today',
  leftOf: (left: number, all: number) => `${left} of ${all} questions`,
  noFix: 'The browser did not say where you are',
  letRead: (name: string) => `Let ${name} read`,
  findChat: 'Find a chat or a tribe',
  howFarBack: 'How far back',
  asFarAsFits: 'As far as fits',
  howLong: 'For how long',
  oneQuestion: 'One question',
  willStay: 'It reads only when you ask. The model runs on this server.',
  willGoTo: (provider: string) => `It reads only when you ask. The messages then go to ${provider}.`,
  allow: 'Allow',

  // In groups
  inGroups:
    'It answers members who mention it or reply to it, and everybody sees the answer. It reads only the question and the message that this replies to, unless whoever asks lets it read more.',
  readsQuestion: (name: string) => `${name} reads only this message, and the one that it replies to.`,
  readsGroup: (name: string) => `${name} can read this group for you.`,
  letReadGroup: 'Let it read more',
  inGroupOnly: (group: string) => `It can then read “${group}” for your questions, but not for those of others.`,
  takeBack: 'Take back',
  notAPerson: 'An assistant, not a person',

  // Settings
  mayAsk: 'Use assistants',
  mayAskSays: 'If you turn this off, answers that are being written end at once.',
  keepTexts: 'Keep my texts to improve assistants',
  keepTextsSays:
    'The record then has your questions outside groups, until you delete them, and answers that do not rest on other people’s messages. If this is off, those texts are deleted.',
  record: 'The record of your questions',
  noUses: 'You have asked nothing yet',
  tokens: plural('en', { one: '# token', other: '# tokens' }),
  byApi: 'by another program',
  helpShown: 'You were shown where to find help.',
  keptTexts: 'Texts that are kept',
};

export type Strings = typeof en;
