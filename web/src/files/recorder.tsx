// Records a voice message. It lies over the field in which the person writes.

import { useSignal } from '@preact/signals';
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks';
import { Icon } from '../look/icons.tsx';
import { refusal } from '../store/outbox.ts';
import { alone, length } from './parts.tsx';
import { sendVoice } from './send.ts';
import { resampled } from './waveform.ts';
import { say } from './words.ts';

/** The loudness is measured every so many ms. So many of the last are on the screen, and so many go with the message. */
const [pace, shown, sent] = [60, 120, 100];
/** What is shorter was a double click. After the longest the microphone is closed, for it was probably forgotten. Both in ms. */
const [shortest, longest] = [400, 30 * 60_000];

interface Recording { stop(): Promise<{ sound: Blob; ms: number; levels: number[] }> }

async function record(heard: (levels: number[], ms: number) => void): Promise<Recording> {
  const stream = await navigator.mediaDevices.getUserMedia({ audio: true });
  const mimeType = ['audio/webm;codecs=opus', 'audio/mp4'].find((type) => MediaRecorder.isTypeSupported(type));
  const recorder = new MediaRecorder(stream, { mimeType, audioBitsPerSecond: 48_000 });
  const context = new AudioContext();
  const ear = new AnalyserNode(context, { fftSize: 4096 });
  context.createMediaStreamSource(stream).connect(ear);
  const [samples, levels, pieces, began] = [new Float32Array(ear.fftSize), [] as number[], [] as Blob[], performance.now()];
  const timer = setInterval(() => {
    ear.getFloatTimeDomainData(samples);
    levels.push((samples.reduce((sum, s) => sum + s * s, 0) / samples.length) ** 0.25); // The root of the mean level is near to what is heard.
    heard(levels, performance.now() - began);
    if (performance.now() - began > longest) recorder.stop();
  }, pace);
  recorder.ondataavailable = (e) => pieces.push(e.data);
  const stopped = new Promise<Awaited<ReturnType<Recording['stop']>>>((resolve) => {
    recorder.onstop = () => { // Also when the microphone is unplugged.
      clearInterval(timer);
      for (const track of stream.getTracks()) track.stop();
      void context.close();
      resolve({ sound: new Blob(pieces, { type: pieces[0]?.type }), ms: Math.round(performance.now() - began), levels });
    };
  });
  recorder.start();
  return { stop: () => { if (recorder.state !== 'inactive') recorder.stop(); return stopped; } };
}

export function Recorder({ conversation, end }: { conversation: number; end: () => void }) {
  const now = useSignal({ levels: [] as number[], ms: 0 });
  const recording = useRef<Promise<Recording | void>>(undefined);
  const box = useRef<HTMLDivElement>(null);
  useEffect(() => {
    alone();
    recording.current = record((levels, ms) => { now.value = { levels: levels.slice(-shown), ms }; }).catch((error: Error) => {
      refusal.value = error.name === 'NotAllowedError' ? say.micRefused : say.noMic;
      end();
    });
    return () => void recording.current!.then((r) => r?.stop());
  }, []);
  useLayoutEffect(() => {
    const below = [...box.current!.parentElement!.querySelectorAll<HTMLElement>(':scope > :is(button, textarea)')];
    box.current!.querySelector<HTMLElement>('.send')!.focus();
    for (const el of below) el.inert = true;
    return () => { for (const el of below) el.inert = false; below.at(-1)!.focus(); };
  }, []);
  const send = async () => {
    end();
    const { sound, ms = 0, levels = [] } = await (await recording.current)?.stop() ?? {};
    if (sound?.size && ms >= shortest) sendVoice(conversation, sound, ms, btoa(String.fromCharCode(...resampled(levels, sent).map((l) => Math.round(l * 255)))));
  };
  return (
    <div class="recorder" ref={box} role="group" aria-label={say.recording} onKeyDown={(e) => { if (e.key === 'Escape') { e.preventDefault(); end(); } }}>
      <button type="button" class="icon" aria-label={say.discardRecording} title={say.discardRecording} onClick={end}><Icon name="bin" /></button>
      <i class={now.value.ms ? 'live on' : 'live'} /><span class="num" role="timer">{length(Math.floor(now.value.ms / 1000) * 1000)}</span>
      <span class="wave grow" dir="ltr">{now.value.levels.map((level, i) => <i key={i} class="on" style={{ height: `${3 + Math.min(1, level * 2) * 23}px` }} />)}</span>
      <button type="button" class="icon send" aria-label={say.sendRecording} onClick={send}><Icon name="send" /></button>
    </div>
  );
}
