// Finds links in plain text. The server applies the same rules in internal/service/publicpages/links.go.

/** Matches a link up to its port. The groups are the prefix and the host, which has at most 253 characters (RFC 1035). */
const linkStart =
  /(?<![a-z0-9@/])(https?:\/\/(?:[\w.:%+~-]+@)?(?:www\.)?|www\.)([\p{L}\p{N}](?:\.?[\p{L}\p{M}\p{N}_-]){0,252}|\[[0-9a-f:.]+\])(?::\d+)?/giu;

/**
 * Characters that end a link. Apostrophes and the Persian zero-width non-joiner are excluded, because they
 * occur inside words.
 */
const delimiter =
  /[\s\p{Cc}\p{Bidi_Control}<>"`—…～〜＂\u200b]|(?![!-~’])[\p{Terminal_Punctuation}\p{Ps}\p{Pe}\p{Pi}\p{Pf}]|(?![!-\u218f])\p{So}/u;

/** Punctuation that is allowed inside a link but not at its end. */
const trailing = /[.,;:!?'*([{]|(?![!-~])\p{P}/u;

/** findLinks returns the links of a text, with their ranges in UTF-16 code units. */
export function findLinks(text: string): { from: number; to: number; url: string }[] {
  const links = [];
  for (let m = linkStart.exec(text); m; m = linkStart.exec(text)) {
    const [from, end, length] = [m.index, linkStart.lastIndex, hostLength(m[2]!)];
    const to = length < m[2]!.length ? from + m[1]!.length + length : end + pathLength(text.slice(end));
    links.push({ from, to, url: text.slice(from, to).replace(/^www\./i, 'https://$&') });
    linkStart.lastIndex = to;
  }
  return links;
}

/**
 * hostLength returns the length of the host, excluding any text in another script that follows it without
 * a space, as in "example.com很好". That text can contain dots, so every label after the first is checked
 * for a change of script.
 */
function hostLength(host: string): number {
  let length = host.indexOf('.') + 1;
  let script = '';
  for (const c of host.slice(length)) {
    if (c === '.') script = '';
    else if (!script) script = scriptOf(c);
    else if (/\p{L}/u.test(c) && scriptOf(c) !== script) break;
    length += c.length;
  }
  return length;
}

const scriptOf = (c: string) =>
  /[!-~\p{sc=Latin}]/u.test(c) ? 'latin' : /[ー\p{sc=Han}\p{sc=Hira}\p{sc=Kana}]/u.test(c) ? 'han' : 'other';

/** pathLength measures the path, query and fragment at the start of a text. An unmatched closing bracket ends them. */
function pathLength(text: string): number {
  if (!/^[/?#]/.test(text)) return 0;
  let [length, read, depth] = [0, 0, 0];
  for (const c of text) {
    if ('([{'.includes(c)) depth++;
    if (')]}'.includes(c)) depth--;
    if (depth < 0 || delimiter.test(c)) break;
    read += c.length;
    if (!trailing.test(c)) length = read;
  }
  return length;
}
