// Replaces the server's English messages that are written for developers.

import type { Catalog } from './catalog.ts';

/** The API fields that a user can fill in, by the last part of their path. */
export const fields = {
  name: 'the name',
  title: 'the title',
  description: 'the description',
  text: 'the text',
  content: 'the message',
  details: 'the description',
  reason: 'the reason',
  announcement: 'the announcement',
  status: 'the status',
  gender: 'the gender',
  email: 'the email',
  country_code: 'the country',
  locations: 'the list of locations',
  language: 'the language',
  time_zone: 'the time zone',
  starts_at: 'the start time',
  ends_at: 'the end time',
  due_at: 'the due date',
  options: 'the list of options',
  emoji: 'the emoji',
  photo: 'the photo',
  attachments: 'the list of attachments',
  filename: 'the file name',
  url: 'the link',
  targetUrl: 'the URL',
  max_viewers: 'the number of viewers',
  shipping_address: 'the shipping address',
};

/** Matches a requirement that names other fields, constants or formats. */
const jargon = /^(and|or) |_|[A-Z]{4}|[A-Z]\w+\.[A-Z]|\b(bytes|ISO|ID|ref|Unix)\b/;

export default {
  texts: {
    account_requirements_unmet: 'your account is restricted',
    age_declaration_required: 'enter your date of birth to continue',
    field_invalid: '{field} {requirement}',
    field_required: '{field} is missing',
    field_too_large: '{field} is too large; the limit is {limit} bytes',
    field_too_long: '{field} is too long; use at most {limit} characters',
    invalid_user_id: 'this user ID is not valid',
    requirement_not_met: 'your account does not meet a requirement of this server',
    server_key_only: 'you cannot do this in this app',
    too_many_items: 'too many items; the limit is {limit}',
    tribe_grace_period_required: 'a tribe cannot be deleted immediately',
  },
  params: {
    field: (path) => fields[path.split('.').pop() as keyof typeof fields] ?? 'a value',
    requirement: (text) => (jargon.test(text) ? 'is not valid' : text),
  },
} satisfies Catalog;
