// Where words come from that are not those of their author. Whatever shows a post, a comment or an excerpt says so.

import type { Forwarded, Generated } from '../api/types.gen.ts';
import { Icon } from '../ui/icons.tsx';
import { nameOf, person } from '../store/state.ts';
import { t } from '../i18n/index.ts';
import './origin.css';

/** Search and quotes say only whether it is so. */
interface OriginInfo {
  forwarded?: Forwarded | boolean;
  generated?: Generated | boolean;
}

/** Origin stands above the words. With `inline` it begins their line, and has room for no name. */
export function Origin({ of: { forwarded, generated }, inline }: { of: OriginInfo; inline?: boolean }) {
  const by = !inline && typeof forwarded === 'object' && forwarded.by;
  const made = typeof generated === 'object' ? !generated.notice : generated;
  if (!forwarded && !made) return null;
  return (
    <span class={inline ? 'origin inline' : 'origin'}>
      {forwarded && (
        <span>
          <Icon name="forward" small />
          {by ? t.forwardedFrom(nameOf(person(by))) : t.forwarded}{' '}
        </span>
      )}
      {made && (
        <span>
          <Icon name="ask" small />
          {t.generated}{' '}
        </span>
      )}
    </span>
  );
}
