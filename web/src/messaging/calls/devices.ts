// Captures the microphone, the camera and the screen during a call. Failures appear in `deviceProblem`.

import { chosenDevices, deviceProblem, devices, localMedia, type DeviceProblem, type LocalMedia } from './state.ts';

export const canShareScreen = Boolean(globalThis.navigator?.mediaDevices?.getDisplayMedia);

type Source = DeviceProblem['device'];

/** Counts requests, so that a capture is discarded if the user changes their mind or hangs up while it starts. */
const generation = { audio: 0, video: 0 };

/** Whether openDevices has succeeded for the current call. Until then, the controls must not start a capture. */
let isOpen = false;

/** Whether to turn the camera back on when screen sharing stops. */
let resumeCamera = false;

function update(change: Partial<LocalMedia>) {
  const next = { ...localMedia.value, ...change };
  if (next.audio) next.audio.enabled = !next.muted;
  localMedia.value = next;
}

function chosen(kind: MediaDeviceKind): MediaTrackConstraints | undefined {
  const exact = chosenDevices.value[kind];
  return exact ? { deviceId: { exact } } : undefined;
}

const microphone = () => ({ echoCancellation: true, noiseSuppression: true, ...chosen('audioinput') });
const camera = () => ({ width: 1280, height: 720, frameRate: 30, ...(chosen('videoinput') ?? { facingMode: 'user' }) });

const causes: Record<string, DeviceProblem['cause']> = {
  NotAllowedError: 'denied',
  SecurityError: 'denied',
  NotFoundError: 'missing',
  OverconstrainedError: 'missing',
};

/** capture starts sending a source, and reports whether it did. `opened` is a track that is already captured. */
async function capture(source: Source, opened?: MediaStreamTrack): Promise<boolean> {
  const kind = source === 'microphone' ? 'audio' : 'video';
  const started = ++generation[kind];
  reportProblem(source, undefined);
  try {
    const track = opened ?? (await open(source)).getTracks()[0]!;
    if (started !== generation[kind]) {
      track.stop();
      return false;
    }
    localMedia.value[kind]?.stop();
    track.onended = () => (source === 'screen' ? shareScreen(false) : reopen(source)); // Stopped, or unplugged.
    if (source === 'screen') track.contentHint = 'detail';
    update({ [kind]: track, ...(kind === 'video' && { camera: source === 'camera', screen: source === 'screen' }) });
    void listDevices();
    return true;
  } catch (error) {
    const cause = causes[(error as Error).name] ?? 'unavailable';
    const closedPicker = source === 'screen' && cause === 'denied';
    if (started === generation[kind] && !closedPicker) reportProblem(source, cause);
    return false;
  }
}

/** reportProblem sets or clears `deviceProblem`. Video never hides the reason why the user cannot be heard. */
function reportProblem(device: Source, cause: DeviceProblem['cause'] | undefined) {
  if (device !== 'microphone' && deviceProblem.value?.device === 'microphone') return;
  deviceProblem.value = cause && { device, cause };
}

/** open falls back to the default device if the chosen one fails. */
async function open(source: Source): Promise<MediaStream> {
  if (source === 'screen') return navigator.mediaDevices.getDisplayMedia({ video: { frameRate: 15 } });
  const kind = source === 'camera' ? 'videoinput' : 'audioinput';
  try {
    return await navigator.mediaDevices.getUserMedia(
      source === 'camera' ? { video: camera() } : { audio: microphone() },
    );
  } catch (error) {
    if (!chosen(kind)) throw error;
    chosenDevices.value = { ...chosenDevices.value, [kind]: undefined };
    return open(source);
  }
}

/** reopen stops the old track first, because phones cannot open two cameras or microphones at once. */
async function reopen(source: 'microphone' | 'camera') {
  if (source === 'microphone') localMedia.value.audio?.stop();
  else stopVideo();
  await capture(source);
}

function stopVideo() {
  generation.video++;
  localMedia.value.video?.stop();
  update({ video: undefined, camera: false, screen: false });
}

async function listDevices() {
  devices.value = (await navigator.mediaDevices.enumerateDevices().catch(() => [])).filter((d) => d.deviceId);
}

function devicesChanged() {
  void listDevices();
  if (localMedia.value.audio?.readyState === 'ended') void capture('microphone');
}

/**
 * openDevices starts capture for a call, and reports whether the call can go ahead. The camera is optional. If the
 * microphone fails and `mayOnlyListen` is true, the call starts muted.
 */
export async function openDevices(video: boolean, mayOnlyListen: boolean): Promise<boolean> {
  const started = ++generation.audio;
  deviceProblem.value = undefined;
  navigator.mediaDevices.addEventListener('devicechange', devicesChanged);
  // One request shows one permission prompt. If it fails, separate requests find out which device is the cause.
  const both = video
    ? await navigator.mediaDevices.getUserMedia({ audio: microphone(), video: camera() }).catch(() => undefined)
    : undefined;
  if (started !== generation.audio) {
    for (const track of both?.getTracks() ?? []) track.stop();
    return false;
  }
  const capturing = capture('microphone', both?.getAudioTracks()[0]);
  const attempt = generation.audio;
  const hasMicrophone = await capturing;
  if (attempt !== generation.audio || !(hasMicrophone || mayOnlyListen)) return false;
  isOpen = true;
  if (!hasMicrophone) update({ muted: true });
  if (video) void capture('camera', both?.getVideoTracks()[0]);
  return true;
}

export function closeDevices() {
  navigator.mediaDevices?.removeEventListener('devicechange', devicesChanged);
  isOpen = false;
  generation.audio++;
  localMedia.value.audio?.stop();
  stopVideo();
  update({ audio: undefined, muted: false });
}

/** setMuted tries the microphone again if the user unmutes without one, and stays muted if that fails. */
export async function setMuted(muted: boolean) {
  const needsMicrophone = !muted && isOpen && !localMedia.value.audio;
  if (needsMicrophone) await capture('microphone');
  if (!needsMicrophone || localMedia.value.audio) update({ muted });
}

/** setCamera also stops screen sharing. */
export async function setCamera(on: boolean) {
  if (on && isOpen) await capture('camera');
  else stopVideo();
}

/** shareScreen sends the screen in place of the camera. Browsers allow it only in response to a click or a key. */
export async function shareScreen(on: boolean) {
  if (!isOpen || on === localMedia.value.screen) return;
  if (on) {
    resumeCamera = localMedia.value.camera;
    await capture('screen');
  } else if (resumeCamera) await reopen('camera');
  else stopVideo();
}

export async function chooseDevice(kind: MediaDeviceKind, id: string) {
  chosenDevices.value = { ...chosenDevices.value, [kind]: id };
  if (kind === 'audioinput' && isOpen) await reopen('microphone');
  if (kind === 'videoinput' && localMedia.value.camera) await reopen('camera');
}
