import { formatDecimal } from '../../../i18n/locale.ts';
import { plural } from '../../../i18n/plural.ts';

const days = plural('en', { one: '# day', other: '# days' });

export const en = {
  // Ask section
  overview: 'Overview',
  assistants: 'Assistants',
  askAnything: (name: string) => `Ask ${name}`,
  readsNothingYet: 'The assistant only reads chats you share. Each answer shows what it read.',
  askHint: 'Ask about your chats',
  afresh: 'Clear chat',
  afreshAsk: 'Clear this chat?',
  afreshDescription: 'All questions and answers here will be deleted, and the assistant will forget them.',
  cannotStart: 'You can’t start a chat with this assistant',
  gone: 'This assistant is no longer available',
  tooLong: (max: number) => `Questions can be up to ${formatDecimal(max)} characters`,
  fewLeft: plural('en', { one: '# question left today', other: '# questions left today' }),
  noneLeft: 'Question limit reached. Try again later.',

  // Consent
  beforeYouAsk: 'Before you ask',
  gets: (name: string, provider: string) => `Your questions to ${name} are sent to ${provider}`,
  getsHere: (name: string) => `${name} runs on this server`,
  runsHere: (model: string) => `${model}, runs on this server`,
  runsAt: (model: string, provider: string) => `${model}, hosted by ${provider}`,
  policy: 'Privacy policy',
  whatItGets:
    'The AI model receives your question, your earlier messages with it, whether you’re under 18, and anything you share or reply to. Messages include their time, the chat’s name, and the first word of the names of senders and mentioned people.',
  toolsGet: (names: string) =>
    `Assistants can use tools from: ${names}. A tool receives what the assistant sends it, your user ID, and the chat’s IDs and type. You’re asked first, unless the tool says it only reads data.`,
  neverGets:
    'Apart from your question, it never receives protected or disappearing messages, profiles, or messages from people who opted out.',
  reviewed: (names: string) => `Questions and answers are also sent to ${names} to be checked for harmful content.`,
  recorded: (n: number) =>
    `The time of each question and the types of data used are kept for ${days(n)}. The text is only included if you opt in.`,
  mayErr: 'AI answers can be wrong.',
  withdrawAnyTime: 'You can withdraw consent in Settings.',
  agree: 'Agree and continue',
  agreeFirst: (name: string) => `${name} needs your consent to answer.`,
  seeWhat: 'Review and agree',

  // Answers
  thinking: 'Thinking…',
  unfinished: 'This answer wasn’t finished.',
  mayHaveActed:
    'This answer wasn’t finished, but the allowed action may have run. Check its result before asking again.',
  tools: 'Tools',
  toolStates: {
    WAITING: 'Waiting for approval',
    RUNNING: 'Running…',
    DONE: 'Done',
    FAILED: 'Failed',
    DECLINED: 'Declined',
    EXPIRED: 'Not run',
    INTERRUPTED: 'No result, but may have run',
  },
  toolGets: (name: string) =>
    `If you allow this, “${name}” receives the details above, your user ID and this chat’s IDs and type.`,
  usedTools: (names: string) => `Used tools from: ${names}.`,
  decline: 'Decline',
  isAnswering: (name: string) => `${name} is answering`,
  stop: 'Stop',
  reasoning: 'Reasoning',
  readOn: 'Show full answer',
  onlyBeginning: 'Only the start of this answer is shown.',
  endings: {
    STOPPED: 'This answer was stopped.',
    SILENT: 'The assistant stopped responding. Try again.',
    TOO_LONG: 'This answer timed out.',
    TOO_LARGE: 'This answer reached the length limit.',
    FAILED: 'Couldn’t finish this answer. Try again in a moment.',
    BLOCKED: 'Blocked: the question or answer violates this server’s rules.',
    SELF_HARM: 'It sounds like you’re going through a hard time.',
    UNREVIEWED: 'The safety check is unavailable. Try again later.',
    WITHDRAWN: 'This answer was discarded because access was removed.',
    NO_CONSENT: 'Agree to use assistants, then ask again.',
    QUOTA_EXCEEDED: 'You’ve used up your questions for now. Try again later.',
    BUSY: 'Wait for your other answers to finish, then ask again.',
    REFUSED: 'This question can’t be answered here.',
    NO_TEXT: 'The assistant only reads text. Please type your question.',
    DROPPED: 'Canceled: the question was deleted, or you or the assistant left the chat.',
  },
  inCase: 'If you’re going through a hard time',
  care: 'You don’t have to face this alone, and a person can help more than an AI. Please talk to someone you trust or call a helpline. If you’re in danger, call emergency services now.',
  findHelp: 'Find a free helpline in your country',
  askAlone: 'Ask privately',

  // Receipts
  source: (n: number) => `Source ${n}`,
  sources: 'Sources',
  sourceGone: 'Message unavailable',
  receipt: 'Data used',
  messages: plural('en', { one: '# message', other: '# messages' }),
  wereRead: plural('en', { one: 'Based on # message.', other: 'Based on # messages.' }),
  noneRead: 'No chats were read.',
  leftOut: plural('en', { one: '# message was skipped.', other: '# messages were skipped.' }),
  leftOutWhy:
    'Assistants can’t read protected or disappearing messages, or messages restricted by the sender or server.',
  partial: 'Older messages were not read.',
  partialWhy: 'There were too many to process at once.',
  stayed: 'Processed on this server.',
  wentTo: (provider: string) => `Sent to ${provider}.`,
  checkedBy: (names: string) => `Sent to ${names} for a safety check.`,
  wasShown: 'Shared with the model',
  fields: {
    QUESTION: 'Question',
    TALK: 'Earlier questions and answers',
    MESSAGES: 'Messages, with times and chat names',
    NAMES: 'First names',
    TAGS: 'Interests',
    AREA: 'Approximate location',
    RECOMMENDATIONS: 'Recommendations',
    TOOL_RESULTS: 'Tool results',
    IS_MINOR: 'Under-18 status',
  },

  // Data access
  canRead: 'Data access',
  scopes: {
    MESSAGES: 'Selected messages',
    TAGS: 'Your interests',
    AREA: 'Your location',
    RECOMMENDATIONS: 'Your recommendations',
  },
  personal: {
    TAGS: 'Your tags. Shared for 24 hours.',
    AREA: 'Within about 10 km. Shared for 24 hours.',
    RECOMMENDATIONS: 'Tribes and events. Shared for 24 hours.',
  },
  leftChat: 'A chat you left',
  since: (when: string) => `Since ${when}`,
  between: (from: string, to: string) => `From ${from} to ${to}`,
  latest: 'Latest messages',
  until: (when: string) => `Until ${when}`,
  nextQuestion: 'Next question only',
  addChat: 'Add chat or tribe',
  neverReads: 'Assistants never read protected or disappearing messages, or messages from people who opted out.',
  model: 'Model',
  leftToday: 'Left today',
  leftOf: (left: number, all: number) => `${formatDecimal(left)} of ${formatDecimal(all)} questions`,
  noFix: 'Couldn’t get your location',
  letRead: (name: string) => `Share with ${name}`,
  findChat: 'Search chats and tribes',
  howFarBack: 'History to share',
  asFarAsFits: 'Maximum',
  howLong: 'Allow for',
  oneQuestion: 'One question',
  willStay: 'Messages are only read when you ask. The model runs on this server.',
  willGoTo: (provider: string) => `Messages are only sent to ${provider} when you ask a question.`,
  allow: 'Allow',

  // In groups
  inGroups:
    'Mention or reply to the assistant to ask a question. Everyone sees the answer. It only reads your question and the message you reply to, unless you share more.',
  readsQuestion: (name: string) => `${name} only reads this message and the one it replies to.`,
  readsGroup: (name: string) => `${name} can read this group to answer you.`,
  letReadGroup: 'Share more',
  inGroupOnly: (group: string) => `The assistant will read “${group}” only to answer your own questions.`,
  takeBack: 'Stop sharing',
  notAPerson: 'AI assistant, not a person',

  // Settings
  mayAsk: 'Use assistants',
  mayAskDescription: 'Turning this off stops any answers in progress.',
  keepTexts: 'Help improve assistants',
  keepTextsDescription:
    'Saves the questions you ask outside groups until you delete them. Answers are also saved, unless they use other people’s messages. Turning this off deletes the saved text.',
  record: 'Question history',
  noUses: 'No questions yet',
  tokens: plural('en', { one: '# token', other: '# tokens' }),
  byApi: 'via API',
  helpShown: 'Helpline information was shown.',
  keptTexts: 'Saved text',
};

export type Strings = typeof en;
