// Settings rows, each with a label and a control.

import type { ComponentChildren } from 'preact';
import { t } from '../i18n/index.ts';
import { Icon } from './icons.tsx';

export const Rows = ({ children }: { children: ComponentChildren }) => <ul class="card rows">{children}</ul>;

interface LabelProps {
  name: string;
  hint?: string;
  lang?: string;
}

export const RowLabel = ({ name, hint, lang }: LabelProps) => (
  <span class="grow">
    <b lang={lang}>{name}</b>
    {hint && (
      <>
        <br />
        <span class="small soft">{hint}</span>
      </>
    )}
  </span>
);

interface ToggleProps {
  /** It is undefined until the value has loaded. */
  on: boolean | undefined;
  set: (on: boolean) => void;
  disabled?: boolean;
}

/** Toggle is a switch without a label. While its value loads, it is a placeholder that looks neither on nor off. */
export const Toggle = ({ on, set, disabled }: ToggleProps) =>
  on === undefined ? (
    <span class="switch-placeholder" role="img" aria-label={t.loading} />
  ) : (
    <input
      class="switch"
      type="checkbox"
      // biome-ignore lint/a11y/useAriaPropsForRole: a native checkbox exposes its own state
      role="switch"
      checked={on}
      disabled={disabled}
      onChange={(e) => set(e.currentTarget.checked)}
    />
  );

/** Switch is a row with a Toggle. */
export const Switch = ({ name, hint, ...toggle }: LabelProps & ToggleProps) => (
  <li>
    <label>
      <RowLabel name={name} hint={hint} />
      <Toggle {...toggle} />
    </label>
  </li>
);

interface RadioProps extends LabelProps {
  group: string;
  on: boolean;
  choose: () => void;
}

/** Radio is a radio button row. Rows with the same `group` are mutually exclusive. */
export const Radio = ({ group, on, choose, ...named }: RadioProps) => (
  <li>
    <label>
      <RowLabel {...named} />
      <input class="pick" type="radio" name={group} checked={on} onChange={choose} />
    </label>
  </li>
);

interface SelectProps<V> extends LabelProps {
  now: V;
  among: readonly (readonly [V, string])[];
  set?: (to: V) => void;
}

/** Select is a dropdown row. It is read-only if `set` is omitted. */
export function Select<V extends string | number>({ name, hint, now, among, set }: SelectProps<V>) {
  if (!set)
    return (
      <li>
        <RowLabel name={name} hint={hint} />
        <span class="soft">{among.find(([v]) => v === now)?.[1]}</span>
      </li>
    );
  return (
    <li>
      <label>
        <RowLabel name={name} hint={hint} />
        <span class="value">
          <select value={now} onChange={(e) => set(among[e.currentTarget.selectedIndex]![0])}>
            {among.map(([v, description]) => (
              <option key={v} value={v}>
                {description}
              </option>
            ))}
          </select>
          <Icon name="down" small />
        </span>
      </label>
    </li>
  );
}
