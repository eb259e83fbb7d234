// A list row that is one large button.

import { Icon, type IconName } from '../ui/icons.tsx';
import { RowLabel } from '../ui/rows.tsx';

interface Props {
  icon: IconName;
  name: string;
  hint?: string;
  act: () => void;
  roving?: boolean; // The list is one tab stop. See rovingTabIndex.
}

export const ActionRow = ({ icon, name, hint, act, roving }: Props) => (
  <li>
    <button class="wide" data-item={roving} tabIndex={roving ? -1 : undefined} onClick={act}>
      <span class="avatar add">
        <Icon name={icon} small />
      </span>
      <RowLabel name={name} hint={hint} />
    </button>
  </li>
);
