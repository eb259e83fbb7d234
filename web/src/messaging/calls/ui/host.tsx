// Shows the incoming or active call, and plays its sound.
// Calls are modal dialogs instead of a route, so that a call continues on every screen and no link can open one.

import { useEffect, useLayoutEffect } from 'preact/hooks';
import { language } from '../../../i18n/index.ts';
import { dismissCall, playsRingtone } from '../actions.ts';
import { activeCall, incomingCalls, type ActiveCall } from '../state.ts';
import './calls.css';
import { isRingingOthers } from './common.tsx';
import { Incoming } from './incoming.tsx';
import { Audio } from './media.tsx';
import { MinimizedCall } from './minimized.tsx';
import { CallScreen } from './screen.tsx';
import type { Tone } from '../../../ui/tones.ts';
import { useTone } from './sound.ts';
import { expand, minimized } from './view.ts';

/** How long "Call ended" stays on screen. Other end states stay until the user closes them. */
const endedMs = 2000;

export function CallHost() {
  const call = activeCall.value;
  const incoming = incomingCalls.value[0];
  return (
    <>
      {call && <Active call={call} />}
      {incoming && (
        <Incoming key={`${incoming.conversation}/${incoming.id}`} call={incoming} audible={playsRingtone.value} />
      )}
    </>
  );
}

function toneOf(call: ActiveCall): Tone | undefined {
  if (call.phase === 'reconnecting' || call.phase === 'ended') return call.phase;
  return isRingingOthers(call) ? 'ringback' : undefined;
}

function Active({ call }: { call: ActiveCall }) {
  useTone(toneOf(call));
  useLayoutEffect(() => {
    if (call.phase === 'starting' || (call.end && call.end !== 'ended')) expand();
    if (call.end === 'hung_up') dismissCall();
    if (call.end !== 'ended') return;
    const timer = setTimeout(dismissCall, endedMs);
    return () => clearTimeout(timer);
  }, [call.phase]);
  useEffect(() => expand, []);
  const View = minimized.value ? MinimizedCall : CallScreen;
  return (
    <>
      <View key={language.value} call={call} />
      {call.peers.map((peer) => peer.audio && <Audio key={peer.id} track={peer.audio} />)}
    </>
  );
}
