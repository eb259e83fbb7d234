import { I18nManager } from 'react-native';
import { Path, Svg } from 'react-native-svg';

const paths = {
  attach: 'M19.5 11.5l-7.7 7.7a4.7 4.7 0 0 1-6.6-6.6l8-8a3.1 3.1 0 0 1 4.4 4.4l-7.9 7.9a1.55 1.55 0 0 1-2.2-2.2l7-7',
  back: 'M14.5 5l-7 7 7 7',
  check: 'M5 12.5l4.5 4.5L19 7.5',
  clock: 'M3.5 12a8.5 8.5 0 1 0 17 0a8.5 8.5 0 1 0 -17 0zM12 7.5V12l3 2',
  close: 'M6 6l12 12M18 6L6 18',
  doubleCheck: 'M2.5 12.5L7 17l9.5-9.5M12 16.5l.5.5L22 7.5',
  down: 'M5 9l7 7 7-7',
  file: 'M7 3.5h7l4.5 4.5v12.5H7A1.5 1.5 0 0 1 5.5 19V5A1.5 1.5 0 0 1 7 3.5zM14 3.5V8h4.5',
  minus: 'M5 12h14',
  more: 'M5 12h2M11 12h2M17 12h2',
  plus: 'M5 12h14M12 5v14',
  send: 'M12 19.5V5M5.5 11L12 4.5l6.5 6.5',
};

export type IconName = keyof typeof paths;

const isRightToLeft = () => I18nManager.getConstants().isRTL || globalThis.document?.dir === 'rtl';

/** Icon is hidden from screen readers, so its parent needs a label. */
export function Icon({ name, color, size = 22 }: { name: IconName; color: string; size?: number }) {
  const style = name === 'back' && isRightToLeft() ? { transform: [{ scaleX: -1 }] } : undefined;
  return (
    <Svg width={size} height={size} viewBox="0 0 24 24" style={style} aria-hidden>
      <Path d={paths[name]} fill="none" stroke={color} strokeWidth={1.8} strokeLinecap="round" strokeLinejoin="round" />
    </Svg>
  );
}
