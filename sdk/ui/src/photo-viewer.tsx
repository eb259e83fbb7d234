// Shows a photo on the whole screen. Pinching, a double tap or a button zooms it, and dragging moves it.

import type { FilePlace } from '@kith/sdk/types';
import { useRef, useState, type ReactNode } from 'react';
import { Image, Modal, Pressable, StyleSheet, View, type GestureResponderEvent, type ViewStyle } from 'react-native';
import { useSettings } from './context.js';
import { useImageUrl } from './files.js';
import { Icon, type IconName } from './icon.js';

/** Zoom is the photo's scale, and the offset of its center from the screen's, in points. */
interface Zoom {
  scale: number;
  x: number;
  y: number;
}

/** Grip is the center of the fingers relative to the screen's, and the distance between them, which is 0 for one. */
interface Grip {
  x: number;
  y: number;
  spread: number;
}

const fitted: Zoom = { scale: 1, x: 0, y: 0 };
const maxScale = 6;
const tapScale = 2.5;

/** The taps of a double tap are at most this far apart, in ms and in points. */
const doubleTap = { delay: 300, distance: 30 };

const clamp = (value: number, min: number, max: number): number => Math.min(Math.max(value, min), max);

export function PhotoViewer({ place, onClose }: { place: FilePlace; onClose(): void }): ReactNode {
  const { strings } = useSettings();
  const [zoom, setZoom] = useState(fitted);
  const isZoomed = zoom.scale > 1;
  const preview = useImageUrl(place, 'medium');
  const original = useImageUrl(isZoomed ? place : undefined);
  const screen = useRef({ width: 0, height: 0 });
  const grip = useRef<Grip>(undefined);
  const lastTap = useRef<Grip & { at: number }>(undefined);

  /** move scales the photo by a factor, and moves its point at `from` to `to`. The photo stays on the screen. */
  function move(factor: number, from: Omit<Grip, 'spread'> = fitted, to = from): void {
    setZoom((old) => {
      const scale = clamp(old.scale * factor, 1, maxScale);
      const shift = (axis: 'x' | 'y', size: number): number => {
        const limit = (size * (scale - 1)) / 2;
        return clamp(to[axis] - ((from[axis] - old[axis]) * scale) / old.scale, -limit, limit);
      };
      return { scale, x: shift('x', screen.current.width), y: shift('y', screen.current.height) };
    });
  }

  const toggle = (at?: Grip): void => (isZoomed ? setZoom(fitted) : move(tapScale, at));

  function gripOf({ nativeEvent }: GestureResponderEvent): Grip {
    const [a = nativeEvent, b = a] = nativeEvent.touches;
    return {
      x: (a.pageX + b.pageX - screen.current.width) / 2,
      y: (a.pageY + b.pageY - screen.current.height) / 2,
      spread: Math.hypot(a.pageX - b.pageX, a.pageY - b.pageY),
    };
  }

  function onTouch(event: GestureResponderEvent): void {
    const now = { ...gripOf(event), at: Date.now() };
    const last = lastTap.current;
    const isDouble =
      !now.spread &&
      last !== undefined &&
      now.at - last.at < doubleTap.delay &&
      Math.hypot(now.x - last.x, now.y - last.y) < doubleTap.distance;
    grip.current = now;
    lastTap.current = isDouble || now.spread ? undefined : now;
    if (isDouble) toggle(now);
  }

  function onMove(event: GestureResponderEvent): void {
    const [from, to] = [grip.current, gripOf(event)];
    grip.current = to;
    // The center jumps when a finger is lifted.
    if (from && !from.spread === !to.spread) move(from.spread ? to.spread / from.spread : 1, from, to);
  }

  const transform = [{ translateX: zoom.x }, { translateY: zoom.y }, { scale: zoom.scale }];
  return (
    <Modal aria-label={strings.contentTypes.image} onRequestClose={onClose}>
      <View
        style={styles.viewer}
        onLayout={({ nativeEvent }) => (screen.current = nativeEvent.layout)}
        onStartShouldSetResponder={() => true}
        onResponderStart={onTouch}
        onResponderMove={onMove}
      >
        <View style={[styles.photo, { transform }]}>
          {[preview.url, original.url].map(
            (uri) => uri && <Image key={uri} source={{ uri }} resizeMode="contain" style={StyleSheet.absoluteFill} />,
          )}
        </View>
      </View>
      <View style={styles.buttons}>
        <Button
          icon={isZoomed ? 'minus' : 'plus'}
          label={isZoomed ? strings.zoomOut : strings.zoomIn}
          onPress={() => toggle()}
        />
        <Button icon="close" label={strings.close} onPress={onClose} />
      </View>
    </Modal>
  );
}

function Button({ icon, label, onPress }: { icon: IconName; label: string; onPress(): void }): ReactNode {
  return (
    <Pressable role="button" aria-label={label} onPress={onPress} style={styles.button}>
      <Icon name={icon} color="#ffffff" />
    </Pressable>
  );
}

const styles = StyleSheet.create({
  // touchAction keeps a browser from zooming the page instead.
  viewer: { flex: 1, overflow: 'hidden', backgroundColor: '#0a0d0c', touchAction: 'none' } as ViewStyle,
  photo: { flex: 1, pointerEvents: 'none' },
  buttons: { position: 'absolute', top: 56, end: 16, flexDirection: 'row', gap: 8 },
  button: { padding: 11, borderRadius: 99, backgroundColor: '#0a0d0c' },
});
