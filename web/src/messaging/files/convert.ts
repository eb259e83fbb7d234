// Converts images that the browser can decode and the server cannot. A canvas copies no metadata.

/** The pixel limit of each attempt. The first is about the largest canvas on iOS; the others suit servers with little memory. */
const maxPixels = [16e6, 4e6, 0.5e6];
/** The longest canvas side that all browsers support, in px. */
const maxSide = 16_384;
const jpegQuality = 0.9;

/** hasServerFormat reports whether an image is a JPEG, PNG, GIF or WebP. A file's type reflects only its name. */
export async function hasServerFormat(image: Blob): Promise<boolean> {
  const head = String.fromCharCode(...new Uint8Array(await image.slice(0, 4).arrayBuffer()));
  return ['\xff\xd8\xff', '\x89PNG', 'GIF8', 'RIFF'].some((signature) => head.startsWith(signature));
}

/**
 * convertImage returns an image's first frame as a JPEG, or as a PNG if it has transparency. Attempts count from 0,
 * and each allows fewer pixels. It returns null if the browser cannot decode the image, or no attempt is left.
 */
export async function convertImage(image: Blob, attempt: number): Promise<Blob | null> {
  const limit = maxPixels[attempt];
  if (!limit) return null;
  const [source, canvas] = [new Image(), document.createElement('canvas')];
  try {
    // decode() and createImageBitmap() reject some large or damaged images that the browser displays.
    await new Promise((onload, onerror) => Object.assign(source, { onload, onerror, src: URL.createObjectURL(image) }));
    const { naturalWidth: width, naturalHeight: height } = source;
    const scale = Math.min(1, Math.sqrt(limit / (width * height)), maxSide / Math.max(width, height));
    canvas.width = Math.max(1, Math.round(width * scale));
    canvas.height = Math.max(1, Math.round(height * scale));
    const context = canvas.getContext('2d', { willReadFrequently: true })!;
    context.imageSmoothingQuality = 'high';
    context.drawImage(source, 0, 0, canvas.width, canvas.height);
    const { data } = context.getImageData(0, 0, canvas.width, canvas.height);
    let [visible, transparent] = [false, false];
    for (let alpha = 3; alpha < data.length; alpha += 4) {
      visible ||= data[alpha]! > 0;
      transparent ||= data[alpha]! < 255;
    }
    if (!visible) return null; // Only the header could be decoded.
    const type = transparent && image.type !== 'image/jpeg' ? 'image/png' : 'image/jpeg';
    return await new Promise((resolve) => canvas.toBlob(resolve, type, jpegQuality));
  } catch {
    return null;
  } finally {
    URL.revokeObjectURL(source.src);
    canvas.width = 0; // Frees its memory at once.
  }
}
