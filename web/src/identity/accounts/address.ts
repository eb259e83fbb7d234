import { compactNumber } from '../../i18n/digits.ts';

/**
 * addressKind classifies input as an email address or a phone number, and returns undefined for a
 * username. Validation is left to the server.
 */
export function addressKind(typed: string): 'MAIL' | 'PHONE' | undefined {
  if (/[^\s\p{Cf}]\s*\p{Cf}*[@＠]/u.test(typed)) return 'MAIL';
  return /^\+|^\d{7,15}$/.test(compactNumber(typed)) ? 'PHONE' : undefined;
}
