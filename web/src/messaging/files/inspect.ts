// Detects a file's kind, dimensions, duration and poster frame before it is sent.

export interface PickedFile {
  file: File;
  kind: 'image' | 'video' | 'document';
  width?: number;
  height?: number;
  duration_ms?: number;
  poster?: Blob;
  /** Whether it is sent as a GIF. */
  animation?: boolean;
}

/** The video formats that the server accepts. Images in other formats are converted when they are uploaded. */
const videoTypes = /^video\/(mp4|webm|quicktime)$/;

/** looksLikeMedia reports whether a file is named like a photo or video. Some systems know no type for these extensions. */
export const looksLikeMedia = (file: File) =>
  /^(image|video)\//.test(file.type) || /\.(hei[cf]|hif|avif|jxl|dng|mkv)$/i.test(file.name);

/** Files that the browser cannot decode within this time, in ms, are sent as documents. */
const decodeTimeout = 10_000;
/** Maximum width or height of a video poster, in px. Matches the server's medium thumbnail. */
const posterSide = 1280;

export async function inspectFile(file: File): Promise<PickedFile> {
  const url = URL.createObjectURL(file);
  const isRaster = looksLikeMedia(file) && !/^video\/|svg/.test(file.type);
  const found = isRaster ? inspectImage(url) : videoTypes.test(file.type) ? inspectVideo(url) : undefined;
  const facts = await Promise.race([
    found?.catch(() => undefined),
    new Promise<undefined>((resolve) => setTimeout(resolve, decodeTimeout)),
  ]);
  URL.revokeObjectURL(url);
  return { file, kind: 'document', ...facts, ...(file.type === 'image/gif' && { animation: true }) };
}

/** inspectAudio returns a sound's duration, if the browser can decode it. */
export async function inspectAudio(sound: Blob): Promise<{ duration_ms?: number }> {
  const audio = Object.assign(new Audio(), { preload: 'metadata', src: URL.createObjectURL(sound) });
  await Promise.race([
    happens(audio, 'loadedmetadata').catch(() => {}),
    new Promise((resolve) => setTimeout(resolve, decodeTimeout)),
  ]);
  const seconds = audio.duration;
  URL.revokeObjectURL(audio.src);
  audio.removeAttribute('src');
  audio.load();
  return Number.isFinite(seconds) ? { duration_ms: Math.round(seconds * 1000) } : {};
}

const happens = (el: HTMLElement, type: string) =>
  new Promise((resolve, reject) => {
    el.addEventListener(type, resolve, { once: true });
    el.onerror = reject;
  });

async function inspectImage(src: string): Promise<Partial<PickedFile>> {
  const image = Object.assign(new Image(), { src });
  await happens(image, 'load');
  return { kind: 'image', width: image.naturalWidth, height: image.naturalHeight };
}

async function inspectVideo(src: string): Promise<Partial<PickedFile> | undefined> {
  const video = Object.assign(document.createElement('video'), {
    muted: true,
    playsInline: true,
    preload: 'auto',
    src,
  });
  const seek = (to: number) => {
    video.currentTime = to;
    return happens(video, 'seeked');
  };
  try {
    await happens(video, 'loadedmetadata');
    // WebKit may learn the size only from the first frame.
    if (!video.videoWidth && video.readyState < video.HAVE_CURRENT_DATA) await happens(video, 'loadeddata');
    const { videoWidth: width, videoHeight: height } = video;
    if (!width) return undefined;
    if (video.duration === Infinity) await seek(1e9); // Browser recordings lack a duration until we seek to the end.
    const seconds = Number.isFinite(video.duration) ? video.duration : 0;
    await seek(Math.min(1, seconds / 4)); // Many videos start with a black frame.
    const scale = Math.min(1, posterSide / Math.max(width, height));
    const poster = await toJpeg(width * scale, height * scale, (pen) =>
      pen.drawImage(video, 0, 0, width * scale, height * scale),
    );
    return { kind: 'video', width, height, duration_ms: Math.round(seconds * 1000), poster };
  } finally {
    video.removeAttribute('src');
    video.load();
  }
}

/** toJpeg calls `draw` on a white canvas and encodes the result as a JPEG. */
export function toJpeg(
  width: number,
  height: number,
  draw: (pen: CanvasRenderingContext2D) => void,
): Promise<Blob | undefined> {
  const canvas = Object.assign(document.createElement('canvas'), { width, height });
  const pen = Object.assign(canvas.getContext('2d')!, { fillStyle: '#fff', imageSmoothingQuality: 'high' });
  pen.fillRect(0, 0, width, height);
  draw(pen);
  return new Promise((resolve) => canvas.toBlob((blob) => resolve(blob ?? undefined), 'image/jpeg', 0.85));
}

/** Maximum number of items in an album. */
const albumItems = 10;

/** splitIntoAlbums splits items into albums of similar size: 11 items become 6 and 5, not 10 and 1. */
export function splitIntoAlbums<T>(items: readonly T[]): T[][] {
  const n = Math.ceil(items.length / albumItems);
  const edge = (i: number) => Math.ceil((i * items.length) / n);
  return Array.from({ length: n }, (_, i) => items.slice(edge(i), edge(i + 1)));
}
