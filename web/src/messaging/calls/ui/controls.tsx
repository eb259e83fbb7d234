// The buttons of the call screens.

import { hangUp } from '../actions.ts';
import { setMuted } from '../devices.ts';
import { localMedia } from '../state.ts';
import { strings } from '../strings.ts';
import { Icon, type IconName } from '../../../ui/icons.tsx';

interface ControlProps {
  icon: IconName;
  label: string;
  onClick: () => unknown;
  tone?: 'active' | 'accept' | 'end';
  crossed?: boolean;
  disabled?: boolean;
}

/** Control is a round button. Its label is visible only on an incoming call. */
export const Control = ({ icon, label, tone, crossed, ...button }: ControlProps) => (
  <button class="call-control" data-tone={tone} aria-label={label} title={label} {...button}>
    <span class={crossed ? 'call-crossed' : undefined}>
      <Icon name={icon} />
    </span>
    <b>{label}</b>
  </button>
);

export function MuteButton() {
  const { muted } = localMedia.value;
  return (
    <Control
      icon="mic"
      label={muted ? strings.unmute : strings.mute}
      tone={muted ? 'active' : undefined}
      crossed={muted}
      onClick={() => setMuted(!muted)}
    />
  );
}

export const HangUpButton = () => <Control icon="call" label={strings.hangUp} tone="end" onClick={() => hangUp()} />;
