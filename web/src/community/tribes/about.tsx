// Renders a tribe's description, tags, location and rules.

import { useSignal } from '@preact/signals';
import type { GetTribeResponse } from '@kith/sdk/types';
import { Icon } from '../../ui/icons.tsx';
import { toTribe } from '../../route.ts';
import { discoveryEnabled } from '../../store/features.ts';
import { Cover } from './common.tsx';
import { strings } from './strings.ts';

export function TribeIntro({ tribe }: { tribe: GetTribeResponse }) {
  const { cover, description, tags, home, visibility = 'HIDDEN' } = tribe;
  const middle = useSignal(''); // Computing the area's center needs the large H3 library, so wait for a click.
  return (
    <div class="card tribe-intro">
      {cover && <Cover tribe={tribe} />}
      <div>
        {description && <p class="plain-text">{description}</p>}
        {tags && (
          <p class="topics">
            {tags.map((tag) => (
              <a key={tag} class="chip" href={discoveryEnabled.value ? toTribe('discover', tag) : undefined}>
                <span class="truncate" dir="auto">
                  {tag}
                </span>
              </a>
            ))}
          </p>
        )}
        <p class="fact small">
          <Icon name={visibility === 'PUBLIC' ? 'globe' : visibility === 'LISTED' ? 'eye' : 'lock'} small />
          <span>{tribe.on_web ? strings.publicOnTheWeb : strings.visibilityDescription[visibility]}</span>
        </p>
        {home && (
          <p class="fact small">
            <Icon name="place" small />
            <span aria-live="polite">
              {middle.value ? (
                strings.homeAround(middle.value)
              ) : (
                <button
                  class="more-link"
                  onClick={() =>
                    void import('./home-area.ts').then((m) => {
                      middle.value = m.formatCenter(home);
                    })
                  }
                >
                  {strings.showHome}
                </button>
              )}
            </span>
          </p>
        )}
      </div>
    </div>
  );
}

/** TribeRules renders each line as a numbered rule, replacing any numbers or bullets that the author typed. */
export function TribeRules({ rules, most, further }: { rules: string; most?: number; further?: string }) {
  const lines = rules
    .split('\n')
    .map((line) => line.replace(/^\s*(\d+[.)]\s|\d+、|[-•*]\s)\s*/, '').trim())
    .filter(Boolean);
  return (
    <>
      <ol class={most ? 'tribe-rules' : 'card tribe-rules'}>
        {lines.slice(0, most).map((line, i) => (
          <li key={i}>
            <span class={most ? 'plain-text line-clamp grow' : 'plain-text grow'}>{line}</span>
          </li>
        ))}
      </ol>
      {most && lines.length > most && (
        <a class="more-link" href={further}>
          {strings.allRules}
        </a>
      )}
    </>
  );
}
