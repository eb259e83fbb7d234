import { Icon, type IconName } from '../../ui/icons.tsx';

/** Row is a settings row that runs an action. `bad` marks a destructive one. */
export const Row = ({ icon, name, act, bad }: { icon: IconName; name: string; act: () => void; bad?: boolean }) => (
  <li>
    <button class={bad ? 'bad' : 'wide'} onClick={act}>
      <Icon name={icon} />
      {name}
    </button>
  </li>
);
