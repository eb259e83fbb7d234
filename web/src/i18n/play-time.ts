/** formatPlayTime formats a duration as "0:07" or "1:02:03". */
export function formatPlayTime(ms = 0): string {
  const s = Math.round(ms / 1000);
  const two = (n: number) => String(Math.floor(n) % 60).padStart(2, '0');
  return s < 3600 ? `${Math.floor(s / 60)}:${two(s)}` : `${Math.floor(s / 3600)}:${two(s / 60)}:${two(s)}`;
}
