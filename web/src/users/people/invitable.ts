import type { InvitableContact, SavedContact } from '@kith/sdk/types';

const fullName = (c: InvitableContact | SavedContact) => [c.first_name, c.last_name].filter(Boolean).join(' ');

/**
 * rankInvitable returns the people to invite, those with the most contacts first. The server lists one entry
 * per phone number, so it merges entries by name, and omits people who were matched by another number.
 */
export function rankInvitable(entries: readonly InvitableContact[], saved: readonly SavedContact[], locale: string) {
  const counts = new Map<string, number>();
  for (const e of entries) counts.set(fullName(e), Math.max(counts.get(fullName(e)) ?? 0, e.min_contacts ?? 0));
  for (const c of saved) if (c.imported) counts.delete(fullName(c));
  const { compare } = new Intl.Collator(locale);
  return [...counts]
    .map(([name, count]) => ({ name, count }))
    .sort((a, b) => b.count - a.count || compare(a.name, b.name));
}
