import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { type FrameKey, FrameKeys, keyringSize, switchDelay } from './frame-keys.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function start(...peers: number[]) {
  const sent: [number, FrameKey][] = [];
  const installed = new Map<number, FrameKey>();
  const keys = new FrameKeys({
    self: 1,
    send: (peer, key) => sent.push([peer, key]),
    install: (id, key) => installed.set(id, key),
  });
  keys.setPeers(peers);
  /** listeners returns the peers who have the key that is in use. */
  const listeners = () => sent.filter(([, { key }]) => key === installed.get(1)!.key).map(([peer]) => peer);
  return { keys, sent, installed, listeners };
}

test('a rotation excludes the peer who left, and includes one who joins during it', () => {
  const { keys, listeners } = start(2, 3);
  keys.setPeers([2]);
  keys.setPeers([2, 4]);
  expect(listeners()).toEqual([2, 3, 4]);
  vi.advanceTimersByTime(switchDelay);
  expect(listeners()).toEqual([2, 4]);
});

test('departures during a rotation share one more rotation', () => {
  const { keys, sent, listeners } = start(2, 3, 4, 5);
  for (const peers of [[2, 3, 4], [2, 3], [2]]) keys.setPeers(peers);
  vi.advanceTimersByTime(2 * switchDelay);
  expect(listeners()).toEqual([2]);
  expect(sent.filter(([peer]) => peer === 2).map(([, key]) => key.index)).toEqual([0, 1, 2]);
});

test('key indexes wrap around', () => {
  const { keys, installed } = start(2);
  for (let i = 0; i <= keyringSize; i++) {
    keys.setPeers([3 + i]);
    vi.advanceTimersByTime(switchDelay);
  }
  expect(installed.get(1)!.index).toBe(1);
});

test('only valid keys of current peers stay installed', () => {
  const { keys, installed } = start(2);
  const key = start().installed.get(1)!;
  for (const bad of [{ index: keyringSize }, { index: -1 }, { key: 'short' }, { type: 'other' }])
    keys.receive(2, { ...key, ...bad });
  keys.receive(3, key);
  expect([...installed.keys()]).toEqual([1]);
  keys.receive(2, key);
  expect(installed.get(2)).toEqual(key);
  keys.setPeers([]);
  expect(installed.get(2)).not.toEqual(key);
});
