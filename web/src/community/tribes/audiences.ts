import type { AudienceItem } from '@kith/sdk/types';
import { offers } from '../../store/features.ts';

/** isOffered hides an audience whose feature is off, unless it has people from when the feature was on. */
export function isOffered({ kind, at_most }: AudienceItem): boolean {
  if (at_most) return true;
  if (kind === 'FRIENDS') return offers('friends');
  return kind !== 'FOLLOWERS' || offers('followers');
}
