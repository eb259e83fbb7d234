// Labels forwarded, imported and AI-generated content. Every view of a post, comment or excerpt must show these
// labels.

import type { Forwarded, Generated, Imported } from '@kith/sdk/types';
import { Icon } from '../../ui/icons.tsx';
import { nameOf, person } from '../../store/state.ts';
import { t } from '../../i18n/index.ts';
import './origin.css';

/** Messages provide full origin details; search results and quotes provide only booleans. */
interface OriginInfo {
  forwarded?: Forwarded | boolean;
  generated?: Generated | boolean;
  imported?: Imported | boolean;
}

/**
 * Origin renders the labels above the text. With `inline`, they precede the text on the same line and omit
 * the original author.
 */
export function Origin({ of: { forwarded, generated, imported }, inline }: { of: OriginInfo; inline?: boolean }) {
  const by = !inline && typeof forwarded === 'object' && forwarded.by;
  const made = typeof generated === 'object' ? !generated.notice : generated;
  if (!forwarded && !made && !imported) return null;
  return (
    <span class={inline ? 'origin inline' : 'origin'} dir={inline ? 'auto' : undefined}>
      {imported && (
        <span>
          <Icon name="take" small />
          {t.imported}{' '}
        </span>
      )}
      {forwarded && (
        <span>
          <Icon name="forward" small />
          {by ? t.forwardedFrom(nameOf(person(by))) : t.forwarded}{' '}
        </span>
      )}
      {made && (
        <span>
          <Icon name="ask" small />
          {t.generated} {typeof generated === 'object' && generated.agent && `${t.via(generated.provider!)} `}
        </span>
      )}
    </span>
  );
}
