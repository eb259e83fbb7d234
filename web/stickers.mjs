// Draws the built-in sticker pack into internal/service/files/stickers. Run `node stickers.mjs` with
// Chromium installed. The names must match actors/conversation/stickers.go.

import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { chromium } from 'playwright-core';

const [ink, fur, cream, pink, red] = ['#47261b', '#ff9140', '#fff6e8', '#ffa6a0', '#f5455c'];
const [teal, blue, yellow] = ['#1fb5a2', '#6cc8ff', '#ffd23f'];

const shape = (d, fill) => `<path d="${d}" fill="${fill}"/>`;
const patch = (d, fill) => `<path d="${d}" fill="${fill}" stroke="none"/>`;
const line = (d, color = ink, width = 4) => `<path d="${d}" stroke="${color}" stroke-width="${width}"/>`;
const oval = (x, y, rx, ry, fill) =>
  `<ellipse cx="${x}" cy="${y}" rx="${rx}" ry="${ry}" fill="${fill}" stroke="none"/>`;
const at = (x, y, art, turn = 0, scale = 1) =>
  `<g transform="translate(${x} ${y}) rotate(${turn}) scale(${scale})">${art}</g>`;
const mirrored = (art) => `${art}<g transform="scale(-1 1)">${art}</g>`;

const heart = shape('M0 14C-26-2-12-22 0-8C12-22 26-2 0 14Z', red) + oval(-8, -5, 2.5, 2, '#fff');
const sparkle = patch('M0-15Q2-2 13 0Q2 2 0 15Q-2 2-13 0Q-2-2 0-15Z', yellow);
const drop = shape('M0-14C18 10 4 13 0 13S-18 10 0-14Z', blue);
const paw = shape('M-13 0a13 12 0 1 0 26 0a13 12 0 1 0-26 0Z', cream) + line('M-4-11v6M4-11v6', ink, 3);
const arm = (d) => line(d, ink, 26) + line(d, fur, 18);
const snore = line('M-8-9H8L-8 9H8', '#7a8cff', 6);

const eye = oval(0, 0, 8, 10, ink) + oval(-2.5, -4, 3.2, 3.2, '#fff') + oval(3, 4, 1.5, 1.5, '#fff');
const eyes = at(-30, 2, eye) + at(30, 2, eye);
const happyEye = line('M20 6Q30-8 40 6', ink, 5);
const smile = mirrored(line('M0 23Q5 37 15 28'));
const grin = shape('M-16 28Q0 32 16 28C15 54-15 54-16 28Z', ink) + oval(0, 42, 8, 4.5, pink);
const leftArm = arm('M-33 72L-24 98') + at(-23, 101, paw, 170);
const restingPaws = mirrored(leftArm);

const skull =
  'M0-50C40-50 62-28 68 0L80 12L72 16L78 26C58 50 26 57 0 57S-58 50-78 26L-72 16L-80 12L-68 0C-62-28-40-50 0-50Z';
const ear = shape('M16-46Q36-80 62-86Q76-52 60-16Z', fur) + patch('M34-46Q44-63 56-69Q62-50 56-30Z', ink);
const cheek = patch('M-1 16C16 22 40 4 78 26C58 50 26 57-1 57Z', cream) + oval(48, 25, 10, 6, pink);
const body =
  shape('M-30 106C-84 116-112 84-102 42C-80 48-62 72-30 80Z', fur) +
  shape('M-102 42Q-107 66-98 82L-90 72L-82 75L-82 65L-73 59Q-88 46-102 42Z', cream) +
  shape('M-30 36C-44 64-50 92-40 104Q0 116 40 104C50 92 44 64 30 36Z', fur) +
  oval(0, 86, 21, 21, cream) +
  shape('M-38 40H38Q42 56 22 63L0 78L-22 63Q-42 56-38 40Z', teal);

/** fox draws the character. `face` tilts with the head, and `front` is drawn last. */
function fox(tilt, face, front) {
  const head = mirrored(ear) + patch(skull, fur) + mirrored(cheek) + line(skull) + shape('M-5 17H5L0 22Z', ink);
  return body + at(0, -8, head + face, tilt) + front;
}

const stickers = {
  hello: fox(
    -9,
    eyes + grin,
    leftArm +
      arm('M40 74Q74 68 90 34') +
      at(92, 28, paw, 20, 1.2) +
      line('M92-4Q106-2 113 10M98-16Q110-14 117-6', teal, 5),
  ),
  laugh: fox(
    12,
    mirrored(line('M40-8L22 0L40 7', ink, 5) + at(70, 2, drop, -65) + at(96, -14, drop, -100, 0.7)) +
      at(0, -5, grin, 0, 1.2),
    restingPaws,
  ),
  love: fox(
    -6,
    mirrored(at(31, -1, heart, 8, 1.2)) + grin,
    restingPaws + at(94, -50, heart, 20) + at(-98, -26, heart, -20, 0.8) + at(84, 66, heart, 15, 0.8),
  ),
  yes: fox(
    -7,
    at(-30, 2, eye) + happyEye + smile,
    leftArm +
      arm('M38 80L66 76') +
      at(
        80,
        66,
        shape('M-18-6Q-8-14-8-28C-6-38 8-36 6-22L4-12H16C28-10 24 24 12 22H-8Q-24 18-18-6Z', cream) +
          line('M10 0H22M10 11H20', ink, 3),
        0,
        1.15,
      ) +
      at(102, 2, sparkle),
  ),
  party: fox(
    7,
    mirrored(happyEye) +
      grin +
      shape('M-23-44L0-98L23-44Q0-34-23-44Z', '#9b7bff') +
      line('M-12-55L10-63M-4-75L3-78', yellow, 6) +
      oval(0, -100, 8, 8, red),
    leftArm +
      arm('M40 76Q68 74 82 56') +
      at(85, 52, paw, 30) +
      at(-92, -62, sparkle) +
      at(104, -14, sparkle, 0, 0.8) +
      line('M-104-26l8 8M90 94l10-6', red, 7) +
      line('M98-76q14 6 4 14t6 16M-108 12l8-3', teal, 6),
  ),
  cool: fox(
    -5,
    mirrored(shape('M0-8L8-12H58Q58 16 32 16Q10 16 7-4H0Z', '#2b2f3a')) +
      line('M-40 6L-30-6M-29 6L-24 0M24 6L34-6M35 6L40 0', '#fff', 3) +
      line('M-10 35Q8 42 20 28'),
    restingPaws + at(94, -36, sparkle, 0, 1.3) + at(-96, -20, sparkle, 0, 0.8),
  ),
  thanks: fox(
    9,
    mirrored(happyEye) + smile,
    shape('M0 114C-78 68-34 20 0 56C34 20 78 68 0 114Z', red) +
      line('M-28 62Q-24 53-16 56', '#fff') +
      mirrored(at(38, 84, paw, -70)) +
      at(92, 62, sparkle),
  ),
  think: fox(
    -11,
    at(3, -2, eyes) + line('M-38-16H-20M22-22Q32-30 42-21M-8 36L10 33'),
    leftArm +
      arm('M42 90L32 58') +
      at(30, 52, paw, -20) +
      line('M82-66C82-88 114-86 110-64C108-54 96-54 96-42M95-26v1', teal, 9),
  ),
  wow: fox(
    0,
    mirrored(
      shape('M16-2a15 16 0 1 0 30 0a15 16 0 1 0-30 0Z', '#fff') + oval(30, -1, 6, 7, ink) + line('M22-28Q32-35 42-27'),
    ) + oval(0, 40, 9, 12, ink),
    mirrored(arm('M36 78L50 46') + at(52, 38, paw, 10) + line('M88-52L102-64M92-30L110-33', yellow, 7)),
  ),
  cry: fox(
    0,
    mirrored(
      line('M33 8Q42 50 56 112', blue, 15) +
        oval(60, 116, 28, 7, blue) +
        line('M20 2Q32-3 44 4', ink, 6) +
        line('M18-22Q26-13 40-13'),
    ) +
      shape('M-15 47C-16 24 16 24 15 47Q0 43-15 47Z', ink) +
      oval(0, 42, 7, 3, pink),
    mirrored(at(96, -20, drop, -110, 0.7)),
  ),
  angry: fox(
    4,
    eyes + mirrored(patch('M16 0L44-13L16-16Z', fur) + line('M16 0L44-13', ink, 6)) + line('M-12 40Q0 28 12 40'),
    arm('M-34 78L16 92') +
      arm('M34 78L-16 92') +
      [0, 90, 180, 270].map((turn) => at(98, -48, line('M5-16Q5-5 16-5', red, 6), turn + 15)).join(''),
  ),
  sleep: fox(
    -15,
    mirrored(line('M20 1Q30 12 40 1', ink, 5)) + oval(0, 35, 5, 6, ink),
    shape('M-54 66Q0 52 56 60Q70 86 62 108Q0 118-60 108Q-66 86-54 66Z', '#7a8cff') +
      mirrored(at(26, 62, paw, 180)) +
      [-38, 0, 38].map((x) => at(x, 93, sparkle, 0, 0.6)).join('') +
      at(84, -44, snore, 10, 0.8) +
      at(100, -80, snore, 10, 1.2),
  ),
};

/** svgOf adds a white border and a shadow, so that a sticker stands out on any background. */
const svgOf = (art) => `<svg xmlns="http://www.w3.org/2000/svg" width="512" height="512" viewBox="-130 -130 260 260">
  <filter id="border" filterUnits="userSpaceOnUse" x="-130" y="-130" width="260" height="260">
    <feGaussianBlur stdDeviation="3.5"/>
    <feColorMatrix values="0 0 0 0 1  0 0 0 0 1  0 0 0 0 1  0 0 0 30 -1.8"/>
    <feDropShadow dx="0" dy="1" stdDeviation="1.2" flood-opacity="0.25"/>
  </filter>
  <g fill="none" stroke="${ink}" stroke-width="4" stroke-linecap="round" stroke-linejoin="round">
    <g filter="url(#border)">${art}</g>${art}
  </g>
</svg>`;

const executablePath = execFileSync('which', ['chromium'], { encoding: 'utf8' }).trim();
const browser = await chromium.launch({ executablePath, args: ['--disable-gpu'] });
const page = await browser.newPage();
for (const [name, art] of Object.entries(stickers)) {
  const webp = await page.evaluate(async (svg) => {
    const image = Object.assign(new Image(), { src: `data:image/svg+xml,${encodeURIComponent(svg)}` });
    await image.decode();
    const canvas = Object.assign(document.createElement('canvas'), { width: image.width, height: image.height });
    canvas.getContext('2d').drawImage(image, 0, 0);
    return canvas.toDataURL('image/webp', 0.85).split(',')[1];
  }, svgOf(art));
  writeFileSync(
    new URL(`../internal/service/files/stickers/kith_sticker_${name}.webp`, import.meta.url),
    webp,
    'base64',
  );
}
await browser.close();
