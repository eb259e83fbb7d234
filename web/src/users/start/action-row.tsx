// A list row that is one large button.

import { Icon, type IconName } from '../../ui/icons.tsx';
import { RowLabel } from '../../ui/rows.tsx';
import './start.css';

interface Props {
  icon: IconName;
  name: string;
  hint: string;
  act: () => void;
}

export const ActionRow = ({ icon, name, hint, act }: Props) => (
  <li>
    <button class="wide" onClick={act}>
      <span class="avatar add">
        <Icon name={icon} small />
      </span>
      <RowLabel name={name} hint={hint} />
    </button>
  </li>
);
