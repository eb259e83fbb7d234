// Records a voice message. The microphone is open only while recording, and is released during a pause.

import { signal } from '@preact/signals';
import type { Audio, UnsentRecording } from './recordings.ts';

/** The interval between the samples of the waveform, in ms. */
const sampleInterval = 60;

/** maxDuration is the time after which a recording pauses for good, in case it was left running. In ms. */
export const maxDuration = 30 * 60_000;

/** How often the audio so far is handed over, in ms. A crash loses at most this much. */
const saveInterval = 2000;

export class Recording implements UnsentRecording {
  readonly paused = signal(false);
  /** The recorded time, in ms. */
  readonly duration = signal(0);
  /** The audio so far. It is set only during a pause. */
  readonly preview = signal<Blob | undefined>(undefined);
  /** The loudness of each sample, from 0 to 1. */
  readonly levels: number[] = [];

  readonly #context = new AudioContext();
  readonly #analyser = new AnalyserNode(this.#context, { fftSize: 4096 });
  readonly #recorder: MediaRecorder;
  readonly #pieces: Blob[] = [];
  readonly #finished = new AbortController();
  /** Aborting it releases the microphone. */
  #microphone?: AbortController;

  constructor(onProgress: (audio: Audio) => void) {
    // A MediaRecorder cannot change its stream, so it records a node to which each new microphone stream connects.
    const output = new MediaStreamAudioDestinationNode(this.#context, { channelCount: 1 });
    this.#analyser.connect(output);
    const mimeType = ['audio/webm;codecs=opus', 'audio/mp4'].find((type) => MediaRecorder.isTypeSupported(type));
    this.#recorder = new MediaRecorder(output.stream, { mimeType, audioBitsPerSecond: 48_000 });
    this.#recorder.ondataavailable = ({ data }) => {
      this.#pieces.push(data);
      if (this.paused.value) this.preview.value = this.#sound();
      if (!this.#finished.signal.aborted)
        onProgress({ sound: this.#sound(), duration: this.duration.value, levels: this.levels });
    };
    addEventListener('beforeunload', (event) => event.preventDefault(), { signal: this.#finished.signal });
  }

  /** resume starts or continues the recording. It rejects if the microphone is unavailable. */
  async resume() {
    if (this.#microphone) return;
    const microphone = new AbortController();
    this.#microphone = microphone;
    this.paused.value = false;
    void this.#context.resume();
    try {
      this.#capture(await navigator.mediaDevices.getUserMedia({ audio: true }), microphone.signal);
    } catch (error) {
      this.pause();
      throw error;
    }
  }

  pause() {
    this.#microphone?.abort();
    this.#microphone = undefined;
    this.paused.value = true;
    if (this.#recorder.state !== 'recording') return;
    this.#recorder.pause();
    this.#recorder.requestData();
  }

  /** finish ends the recording, and returns its audio. */
  async finish(): Promise<Blob> {
    this.#microphone?.abort();
    this.#finished.abort();
    if (this.#recorder.state !== 'inactive') {
      const stopped = new Promise((resolve) => this.#recorder.addEventListener('stop', resolve));
      this.#recorder.stop();
      await stopped;
    }
    void this.#context.close();
    return this.#sound();
  }

  #sound = () => new Blob(this.#pieces, { type: this.#pieces[0]?.type });

  /** capture records `stream` until `released` aborts, which may have happened during the permission prompt. */
  #capture(stream: MediaStream, released: AbortSignal) {
    const stopTracks = () => {
      for (const track of stream.getTracks()) track.stop();
    };
    if (released.aborted) return stopTracks();
    stream.getAudioTracks()[0]!.onended = () => this.pause(); // The microphone was unplugged.
    const source = this.#context.createMediaStreamSource(stream);
    source.connect(this.#analyser);
    this.preview.value = undefined;
    if (this.#recorder.state === 'paused') this.#recorder.resume();
    else this.#recorder.start(saveInterval);

    const start = performance.now() - this.duration.value;
    const elapsed = () => Math.round(performance.now() - start);
    const samples = new Float32Array(this.#analyser.fftSize);
    const timer = setInterval(() => {
      this.#analyser.getFloatTimeDomainData(samples);
      const power = samples.reduce((sum, s) => sum + s * s, 0) / samples.length;
      this.levels.push(power ** 0.25); // The square root of RMS approximates perceived loudness.
      this.duration.value = elapsed();
      if (this.duration.value >= maxDuration) this.pause();
    }, sampleInterval);
    released.onabort = () => {
      clearInterval(timer);
      this.duration.value = elapsed();
      source.disconnect();
      stopTracks();
    };
  }
}
