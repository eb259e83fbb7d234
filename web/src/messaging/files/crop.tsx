// Cropper for profile and group photos. Only the cropped area is uploaded.

import { useSignal } from '@preact/signals';
import { closeSheet, openSheet, Sheet } from '../../ui/sheet.tsx';
import { lastError } from '../../store/outbox.ts';
import { t } from '../../i18n/index.ts';
import { toJpeg } from './inspect.ts';
import { useObjectUrl } from './common.tsx';
import { enqueueWithFiles } from './send.ts';
import { strings } from './strings.ts';

/** Width and height of the uploaded photo, in px. */
const side = 640;

/** decodeImage returns undefined if the browser cannot open the file as an image. */
export async function decodeImage(file: File): Promise<HTMLImageElement | undefined> {
  const image = Object.assign(new Image(), { src: URL.createObjectURL(file) });
  try {
    await image.decode();
    return image;
  } catch {
    return undefined;
  } finally {
    URL.revokeObjectURL(image.src);
  }
}

export async function cropAvatar(file: File) {
  const image = await decodeImage(file);
  if (!image) {
    closeSheet();
    lastError.value = strings.noImage;
    return;
  }
  const save = (photo: Blob) => {
    closeSheet();
    enqueueWithFiles('Profiles.Change', (add) => ({ avatar: add(photo, 'avatar.jpg').ref }), { batch: 'avatar' });
  };
  openSheet(() => (
    <Sheet title={strings.yourPhoto}>
      <CropForm file={file} image={image} done={save} />
    </Sheet>
  ));
}

interface CropFormProps {
  file: File;
  image: HTMLImageElement;
  shape?: 'group';
  done: (photo: Blob) => void;
  back?: () => void;
}

export function CropForm({ file, image, shape, done, back }: CropFormProps) {
  const src = useObjectUrl(file);
  const now = useSignal({ zoom: 1, x: 0, y: 0 }); // x and y are the photo's offset from center, as fractions of the crop size.
  const min = Math.min(image.naturalWidth, image.naturalHeight);
  const sizeAt = (zoom: number) => [(image.naturalWidth / min) * zoom, (image.naturalHeight / min) * zoom] as const;
  const move = (dx: number, dy: number, zoom = now.value.zoom) => {
    const [width, height] = sizeAt(zoom);
    const within = (n: number, size: number) =>
      Math.max((1 - size) / 2, Math.min((n * zoom) / now.value.zoom, (size - 1) / 2));
    now.value = { zoom, x: within(now.value.x + dx, width), y: within(now.value.y + dy, height) };
  };
  const [width, height] = sizeAt(now.value.zoom);
  const [left, top] = [now.value.x + (1 - width) / 2, now.value.y + (1 - height) / 2];
  const drag = (down: PointerEvent & { currentTarget: HTMLElement }) => {
    const box = down.currentTarget;
    let was: PointerEvent = down;
    box.setPointerCapture(down.pointerId);
    box.onpointermove = (e) => {
      if (e.isPrimary) {
        move((e.x - was.x) / box.clientWidth, (e.y - was.y) / box.clientWidth);
        was = e;
      }
    };
    box.onlostpointercapture = () => {
      box.onpointermove = null;
    };
  };
  const keys = (e: KeyboardEvent) => {
    const [dx, dy] = { ArrowLeft: [-1, 0], ArrowRight: [1, 0], ArrowUp: [0, -1], ArrowDown: [0, 1] }[e.key] ?? [];
    if (dx !== undefined) {
      e.preventDefault();
      move(dx / 20, dy! / 20);
    }
  };
  const save = async (e: Event) => {
    e.preventDefault();
    const photo = await toJpeg(side, side, (pen) =>
      pen.drawImage(image, left * side, top * side, width * side, height * side),
    );
    if (photo) done(photo);
    else lastError.value = strings.noImage;
  };
  const percent = (n: number) => `${n * 100}%`;
  return (
    <form class="form scroll" onSubmit={save}>
      <div
        class="crop"
        data-shape={shape}
        tabIndex={0}
        role="group"
        aria-label={strings.movePhoto}
        onPointerDown={drag}
        onKeyDown={keys}
      >
        <img
          src={src}
          alt=""
          draggable={false}
          style={{ left: percent(left), top: percent(top), width: percent(width), height: percent(height) }}
        />
      </div>
      <input
        type="range"
        min={1}
        max={4}
        step={0.05}
        value={now.value.zoom}
        aria-label={strings.zoom}
        onInput={(e) => move(0, 0, e.currentTarget.valueAsNumber)}
      />
      <footer class="form-actions">
        {back && (
          <button type="button" class="button" onClick={back}>
            {t.back}
          </button>
        )}
        <button class="button main" autofocus>
          {t.save}
        </button>
      </footer>
    </form>
  );
}
